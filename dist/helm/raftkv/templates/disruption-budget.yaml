apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  # Independent of replicas, so that it remains correct after `kubectl scale`.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "raftkv.nodeLabels" . | nindent 6 }}
