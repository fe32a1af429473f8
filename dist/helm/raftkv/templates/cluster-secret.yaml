{{- $name := include "raftkv.clusterSecret" . }}
{{- if and $name (not .Values.clusterSecret) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
  annotations:
    # Like the volumes, it outlives the release.
    helm.sh/resource-policy: keep
data:
  {{- $installed := lookup "v1" "Secret" .Release.Namespace $name }}
  secret: {{ dig "data" "secret" (randBytes 32 | b64enc) $installed }}
{{- end }}
