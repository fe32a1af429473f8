{{- include "raftkv.validate" . -}}
{{- include "raftkv.checkRollingUpdate" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
  annotations:
    raftkv/founders: {{ quote .Values.founders }}
    raftkv/rollout: {{ include "raftkv.rollout" . | quote }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}-peers
  # A pod's ordinal is its node id, and ids start at 1.
  ordinals: {start: 1}
  # No founder is ready until all of them run.
  podManagementPolicy: Parallel
  # Gives a restarted node time to catch up before a rolling update stops the next one.
  minReadySeconds: 10
  {{- if eq .Values.updateStrategy "OnDelete" }}
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- else }}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- end }}
  selector:
    matchLabels: {{- include "raftkv.nodeLabels" . | nindent 6 }}
  template: {{- include "raftkv.nodePod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "raftkv.claimSpec" . | nindent 8 }}
