apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "marmot.name" . | quote }}
  labels: {{- include "marmot.labels" . | nindent 4 }}
data:
  marmot.yaml: |
    {{- include "marmot.options" . | nindent 4 }}
