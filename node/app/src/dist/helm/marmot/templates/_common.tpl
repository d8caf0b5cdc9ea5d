{{- /* A StatefulSet's name has at most 52 characters, and a Service's starts with a letter. */ -}}
{{- define "marmot.name" -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" .Release.Name) -}}
{{- fail "the release name must start with a letter and have at most 52 letters, digits and dashes" -}}
{{- end -}}
{{- .Release.Name -}}
{{- end -}}

{{- define "marmot.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "marmot.labels" -}}
{{ include "marmot.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{- /* marmot.yaml. The manifests depend on the fixed options, so a value must not change them. */ -}}
{{- define "marmot.options" -}}
{{- $bootstrap := printf "srv:_raft._tcp.%s-nodes.%s.svc.%s" (include "marmot.name" .) .Release.Namespace .Values.clusterDomain -}}
{{- $fixed := dict "node-id" "from-hostname" (ternary "db-path" "data-dir" (empty .Values.dataDir)) (.Values.dataDir | default .Values.database) "writers" .Values.writers "bootstrap" $bootstrap "bind" "0.0.0.0:8610" "bind-pane" "0.0.0.0:6010" -}}
{{- if eq .Values.writers "primary" -}}
{{- $_ := set $fixed "exec" (required "application.exec is required with writers: primary" .Values.application.exec) -}}
{{- $_ := set $fixed "proxy" "0.0.0.0:8611" -}}
{{- $_ := set $fixed "proxy-to" (printf "127.0.0.1:%d" (int .Values.application.port)) -}}
{{- else if .Values.application.exec -}}
{{- fail "application.exec needs writers: primary; with writers: all, use application.command" -}}
{{- else if .Values.dataDir -}}
{{- fail "dataDir needs writers: primary" -}}
{{- end -}}
{{- range $option, $_ := .Values.marmot.options -}}
{{- if or (hasKey $fixed $option) (has $option (list "db-path" "data-dir")) -}}
{{- fail (printf "marmot.options.%s is set by the chart; see values.yaml" $option) -}}
{{- end -}}
{{- end -}}
{{- $defaults := dict "bootstrap-expect" (max 1 (min 3 (int .Values.replicas))) -}}
{{- if not .Values.dataDir -}}
{{- $_ := set $defaults "create-db" true -}}
{{- end -}}
{{- if and (eq .Values.writers "primary") .Values.service.trustedProxies -}}
{{- $_ := set $defaults "proxy-trust" .Values.service.trustedProxies -}}
{{- end -}}
{{- range $option, $value := .Values.marmot.options -}}
{{- $_ := set $defaults $option $value -}}
{{- end -}}
{{- toYaml (merge $fixed $defaults) -}}
{{- end -}}

{{- /* Not in marmot.yaml: a pod with the former image can get the new file. */ -}}
{{- define "marmot.release" -}}
{{- $application := .Values.application -}}
- name: MARMOT_EXEC_RELEASE
  value: {{ printf "%s#%s" $application.image (pick $application "exec" "env" "envFrom" | toJson | sha256sum | trunc 8) | quote }}
{{- end -}}

{{- define "marmot.secrets" -}}
- name: MARMOT_CONFIG
  value: /etc/marmot/marmot.yaml
- name: MARMOT_CLUSTER_SECRET
  valueFrom: {secretKeyRef: {name: {{ .Values.marmot.secretName | quote }}, key: cluster-secret}}
- name: AUTH_KEY
  valueFrom: {secretKeyRef: {name: {{ .Values.marmot.secretName | quote }}, key: auth-key}}
{{- end -}}

{{- /* Takes the root context and a path. */ -}}
{{- define "marmot.probe" -}}
httpGet: {path: {{ index . 1 }}, port: pane, scheme: {{ hasKey (index . 0).Values.marmot.options "pane-tls-cert" | ternary "HTTPS" "HTTP" }}}
timeoutSeconds: 5
{{- end -}}

{{- define "marmot.restricted" -}}
allowPrivilegeEscalation: false
capabilities: {drop: [ALL]}
{{- end -}}
