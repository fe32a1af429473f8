{{- define "raftkv.backupClaim" -}}
{{ .Values.backup.existingClaim | default (print .Release.Name "-backup") }}
{{- end }}

{{- /* The pod of the nightly job, or of the archiver. In maintenance mode, it only lets `kubectl exec` reach the backups. */}}
{{- define "raftkv.backupPod" -}}
metadata:
  labels:
    {{- include "raftkv.releaseLabels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  {{- include "raftkv.pod" . | nindent 2 }}
  {{- include "raftkv.s3Pod" . | indent 2 }}
  restartPolicy: {{ if or .Values.backup.follow .Values.maintenance }}Always{{ else }}Never{{ end }}
  containers:
    - name: backup
      {{- include "raftkv.container" . | nindent 6 }}
      {{- if .Values.maintenance }}
      command: {{ include "raftkv.idle" . }}
      {{- else if .Values.backup.follow }}
      command: [kv-cli, backup, --follow, /backups/archive, --keep, {{ quote .Values.backup.keep }}
        {{- /* The endpoints are the release's own pods, and a restore from a survivor or a file leaves no record. */}}
        {{- if (.Values.restore | default dict).from }}, --accept-restored{{ end }}]
      {{- else }}
      command: [kv-cli, backup, --keep, {{ quote .Values.backup.keep }}, /backups]
      {{- end }}
      {{- if and .Values.backup.copyTo (not .Values.maintenance) }}
      args: [--copy-to, {{ quote .Values.backup.copyTo }}]
      {{- end }}
      {{- include "raftkv.s3Container" . | indent 6 }}
      env:
        {{- include "raftkv.s3Env" . | indent 8 }}
        - {name: KV_ENDPOINTS, value: "{{ include "raftkv.endpoints" . }}"}
        {{- if .Values.tls.enabled }}
        - {name: KV_TLS_CA, value: /tls/ca.crt}
        - {name: KV_TLS_CERT, value: /tls/tls.crt}
        - {name: KV_TLS_KEY, value: /tls/tls.key}
        {{- end }}
      resources: {{- toYaml .Values.backup.resources | nindent 8 }}
      volumeMounts:
        {{- include "raftkv.s3Mounts" . | indent 8 }}
        - {name: backups, mountPath: /backups}
        - {name: tmp, mountPath: /tmp}
        {{- if .Values.tls.enabled }}
        - {name: tls, mountPath: /tls, readOnly: true}
        {{- end }}
  volumes:
    {{- include "raftkv.s3Volumes" . | indent 4 }}
    - {name: backups, persistentVolumeClaim: {claimName: {{ include "raftkv.backupClaim" . | quote }}}}
    - {name: tmp, emptyDir: {}}
    {{- if .Values.tls.enabled }}
    - name: tls
      secret:
        secretName: {{ .Values.tls.operatorSecret | default (print .Release.Name "-operator") | quote }}
        defaultMode: 0440
    {{- end }}
{{- end }}

{{- if or .Values.backup.enabled .Values.backup.follow }}
{{- $name := print .Release.Name "-backup" }}
{{- $claim := include "raftkv.backupClaim" . }}
{{- if or .Values.backup.follow .Values.maintenance }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  replicas: 1
  # Two archivers cannot share a directory.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "raftkv.releaseLabels" . | nindent 6 }}
      app.kubernetes.io/component: backup
  template: {{- include "raftkv.backupPod" . | nindent 4 }}
{{- else }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A pod that never starts would otherwise block all later backups. kv-cli gives up after one hour.
      activeDeadlineSeconds: 14400
      template: {{- include "raftkv.backupPod" . | nindent 8 }}
{{- end }}
{{- if not .Values.backup.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.backup.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources: {requests: {storage: {{ .Values.backup.size }}}}
{{- end }}
{{- end }}
