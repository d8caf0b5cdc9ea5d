apiVersion: v1
kind: Service
metadata:
  name: {{ include "marmot.name" . }}-nodes
  labels: {{- include "marmot.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must discover each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "marmot.selector" . | nindent 4 }}
  ports:
    - {name: raft, port: 8610}
    - {name: pane, port: 6010}
---
# For clients. It lists only ready pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "marmot.name" . | quote }}
  labels: {{- include "marmot.labels" . | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "marmot.selector" . | nindent 4 }}
  ports:
    - {name: http, port: {{ int .Values.service.port }}, targetPort: http}
