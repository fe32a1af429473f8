# A founder without data forms a new cluster only once all these pods have said that they belong to none.
# The list is not in the pod template, so scaling restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-pods
  labels: {{- include "raftkv.labels" . | nindent 4 }}
data:
  addresses: "
    {{- range $id := untilStep 1 (int (add1 .Values.replicas)) 1 -}}
    {{ if gt $id 1 }},{{ end }}{{ $.Release.Name }}-{{ $id }}.{{ include "raftkv.podDomain" $ }}:9001
    {{- end }}"
