{{- $application := .Values.application }}
{{- $marmot := .Values.marmot }}
{{- $image := required "application.image is required" $application.image }}
{{- $data := dict "name" "data" "mountPath" (dir (.Values.dataDir | default .Values.database)) }}
{{- $config := dict "name" "marmot-config" "mountPath" "/etc/marmot/marmot.yaml" "subPath" "marmot.yaml" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "marmot.name" . | quote }}
  labels: {{- include "marmot.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "marmot.name" . }}-nodes
  replicas: {{ int .Values.replicas }}
  # The first start of a cluster needs all of its founders.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "marmot.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "marmot.selector" . | nindent 8 }}
      annotations:
        checksum/options: {{ include "marmot.options" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: {{ int .Values.user }}
        runAsGroup: {{ int .Values.user }}
        fsGroup: {{ int .Values.user }}
        # Otherwise every mount would open Marmot's private files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A Service named marmot would otherwise set variables that begin with MARMOT_.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.antiAffinity }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "marmot.selector" . | nindent 18 }}
      {{- end }}
      {{- if eq .Values.writers "all" }}
      # Lets Marmot see the application's open transactions, and wait for them.
      shareProcessNamespace: true
      initContainers:
        # A native sidecar: it starts before the application, and stops after it.
        - name: marmot
          restartPolicy: Always
          image: {{ $marmot.image | quote }}
          imagePullPolicy: {{ $marmot.imagePullPolicy }}
          command: [marmot, run]
          env: {{ concat (include "marmot.secrets" . | fromYamlArray) $marmot.env | toJson }}
          envFrom: {{ toJson $marmot.envFrom }}
          ports:
            - {name: raft, containerPort: 8610}
            - {name: pane, containerPort: 6010}
          # The application waits for its file, for up to a day, but not for a quorum.
          startupProbe: {{- include "marmot.probe" (list . "/usable") | nindent 12 }}
            periodSeconds: 2
            failureThreshold: 43200
          # /readyz would take every pod out of service when the quorum is lost.
          readinessProbe: {{- include "marmot.probe" (list . "/usable") | nindent 12 }}
            periodSeconds: 5
          livenessProbe: {{- include "marmot.probe" (list . "/healthz") | nindent 12 }}
            failureThreshold: 6
          resources: {{ toJson $marmot.resources }}
          securityContext: {{- include "marmot.restricted" . | nindent 12 }}
            readOnlyRootFilesystem: true
          volumeMounts: {{ concat (list $data $config (dict "name" "marmot-tmp" "mountPath" "/tmp")) $marmot.volumeMounts | toJson }}
      containers:
        - name: application
          image: {{ $image | quote }}
          imagePullPolicy: {{ $application.imagePullPolicy }}
          command: {{ toJson $application.command }}
          args: {{ toJson $application.args }}
          env: {{ toJson $application.env }}
          envFrom: {{ toJson $application.envFrom }}
          ports:
            - {name: http, containerPort: {{ int $application.port }}}
          readinessProbe: {{ $application.readinessProbe | default (dict "tcpSocket" (dict "port" "http")) | toJson }}
          resources: {{ toJson $application.resources }}
          securityContext: {{- include "marmot.restricted" . | nindent 12 }}
          volumeMounts: {{ prepend $application.volumeMounts $data | toJson }}
      {{- else }}
      {{- if or $application.command $application.args $application.readinessProbe }}
      {{- fail "application.command, args and readinessProbe need writers: all; with writers: primary, use application.exec" }}
      {{- end }}
      containers:
        - name: marmot
          image: {{ $image | quote }}
          imagePullPolicy: {{ $application.imagePullPolicy }}
          command: [/opt/marmot/bin/marmot, run]
          env: {{ concat (include "marmot.secrets" . | fromYamlArray) (include "marmot.release" . | fromYamlArray) $marmot.env $application.env | toJson }}
          envFrom: {{ concat $marmot.envFrom $application.envFrom | default list | toJson }}
          ports:
            - {name: raft, containerPort: 8610}
            - {name: pane, containerPort: 6010}
            - {name: http, containerPort: 8611}
          # Marmot checks the application, which does not run on standbys.
          startupProbe: {{- include "marmot.probe" (list . "/healthz") | nindent 12 }}
            periodSeconds: 2
            failureThreshold: 150
          # Fails without a quorum, and until a new release has been healthy.
          readinessProbe: {{- include "marmot.probe" (list . "/readyz") | nindent 12 }}
            periodSeconds: 2
            failureThreshold: 5
          livenessProbe: {{- include "marmot.probe" (list . "/healthz") | nindent 12 }}
            failureThreshold: 6
          # The proxy keeps listening until the Service has dropped this pod.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          resources: {{ toJson $application.resources }}
          securityContext: {{- include "marmot.restricted" . | nindent 12 }}
          volumeMounts: {{ concat (list $data $config) $marmot.volumeMounts $application.volumeMounts | toJson }}
      {{- end }}
      volumes:
        - name: marmot-config
          configMap: {name: {{ include "marmot.name" . | quote }}}
        - {name: marmot-tmp, emptyDir: {}}
        {{- with .Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.storage.size | quote }}}}
