{{/* Objects are named after the release, because certificates contain the names. */}}
{{- define "raftkv.serviceHost" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "raftkv.podDomain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The founders as ID=HOST:PORT,... Scaling does not change this list, so it restarts no pod. */}}
{{- define "raftkv.peers" -}}
{{- range $id := untilStep 1 (int (add1 .Values.founders)) 1 -}}
{{ if gt $id 1 }},{{ end }}{{ $id }}={{ $.Release.Name }}-{{ $id }}.{{ include "raftkv.podDomain" $ }}:9001
{{- end }}
{{- end }}

{{/* The founders as HOST:PORT,... */}}
{{- define "raftkv.endpoints" -}}
{{ regexReplaceAll "[0-9]+=" (include "raftkv.peers" .) "" }}
{{- end }}

{{/* The name of the Secret with the cluster secret. Empty if an upgrade finds none, because a rolling update that
added one would split the cluster. */}}
{{- define "raftkv.clusterSecret" -}}
{{- $generated := print .Release.Name "-cluster-secret" }}
{{- if .Values.clusterSecret }}
{{- .Values.clusterSecret }}
{{- else if or .Release.IsInstall (lookup "v1" "Secret" .Release.Namespace $generated) }}
{{- $generated }}
{{- end }}
{{- end }}

{{- define "raftkv.releaseLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "raftkv.labels" -}}
{{ include "raftkv.releaseLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Selects the nodes' pods, but not those of backups. */}}
{{- define "raftkv.nodeLabels" -}}
{{ include "raftkv.releaseLabels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* The fields that all pods share. */}}
{{- define "raftkv.pod" -}}
# A Service named kv would set KV_PORT to tcp://10.0.0.1:9001.
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "raftkv.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.securityContext | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* The parts of a pod that reaches a bucket. */}}
{{- define "raftkv.s3Pod" -}}
{{- with .Values.s3.serviceAccount }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- end }}

{{- define "raftkv.s3Container" -}}
{{- with .Values.s3.secret }}
envFrom: [{secretRef: {name: {{ quote . }}}}]
{{- end }}
{{- end }}

{{- define "raftkv.s3Env" -}}
{{- if .Values.s3.caSecret }}
- {name: AWS_CA_BUNDLE, value: /s3/ca.crt}
{{- end }}
{{- end }}

{{- define "raftkv.s3Mounts" -}}
{{- if .Values.s3.caSecret }}
- {name: s3, mountPath: /s3, readOnly: true}
{{- end }}
{{- end }}

{{- define "raftkv.s3Volumes" -}}
{{- with .Values.s3.caSecret }}
- {name: s3, secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
{{- end }}
{{- end }}

{{/* The volume of a node. */}}
{{- define "raftkv.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources: {requests: {storage: {{ .Values.storage.size }}}}
{{- end }}

{{/* A command that only waits. As PID 1, sleep alone would ignore SIGTERM. */}}
{{- define "raftkv.idle" -}}
[sh, -c, "trap 'kill $!' TERM; sleep infinity & wait"]
{{- end }}

{{/* Rejects what the schema cannot express. */}}
{{- define "raftkv.validate" -}}
{{- if lt (int .Values.replicas) (int .Values.founders) }}
{{- fail (printf "replicas (%v) must be at least founders (%v)" .Values.replicas .Values.founders) }}
{{- end }}
{{- if and .Values.backup.copyTo (not (or .Values.backup.enabled .Values.backup.follow)) }}
{{- fail "backup.copyTo needs backup.follow=true or backup.enabled=true" }}
{{- end }}
{{- /* The name of a CronJob, NAME-backup, may have 52 characters. */}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,44}$" .Release.Name) }}
{{- fail "the release name must start with a letter, and have at most 45 letters, digits and hyphens" }}
{{- end }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $founders := dig "metadata" "annotations" "raftkv/founders" "" $installed }}
{{- if and $founders (ne $founders (toString .Values.founders)) }}
{{- fail (printf "founders must remain %s: set replicas to resize the cluster" $founders) }}
{{- end }}
{{- end }}
