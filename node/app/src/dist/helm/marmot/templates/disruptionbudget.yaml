apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "marmot.name" . | quote }}
  labels: {{- include "marmot.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "marmot.selector" . | nindent 6 }}
