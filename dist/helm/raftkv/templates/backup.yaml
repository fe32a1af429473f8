{{- if .Values.backup.enabled }}
{{- $name := print .Release.Name "-backup" }}
{{- $claim := .Values.backup.existingClaim | default $name }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ .Values.maintenance }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A pod that never starts would otherwise block all later backups. kv-cli gives up after one hour.
      activeDeadlineSeconds: 14400
      template:
        metadata:
          labels:
            {{- include "raftkv.releaseLabels" . | nindent 12 }}
            app.kubernetes.io/component: backup
        spec:
          {{- include "raftkv.pod" . | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "raftkv.container" . | nindent 14 }}
              command: [kv-cli, backup, --keep, {{ quote .Values.backup.keep }}, /backups]
              env:
                - {name: KV_ENDPOINTS, value: "{{ include "raftkv.endpoints" . }}"}
                {{- if .Values.tls.enabled }}
                - {name: KV_TLS_CA, value: /tls/ca.crt}
                - {name: KV_TLS_CERT, value: /tls/tls.crt}
                - {name: KV_TLS_KEY, value: /tls/tls.key}
                {{- end }}
              resources: {{- toYaml .Values.backup.resources | nindent 16 }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: tmp, mountPath: /tmp}
                {{- if .Values.tls.enabled }}
                - {name: tls, mountPath: /tls, readOnly: true}
                {{- end }}
          volumes:
            - {name: backups, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
            - {name: tmp, emptyDir: {}}
            {{- if .Values.tls.enabled }}
            - name: tls
              secret:
                secretName: {{ .Values.tls.operatorSecret | default (print .Release.Name "-operator") | quote }}
                defaultMode: 0440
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
{{- if .Values.maintenance }}
---
# Lets `kubectl exec` read the backups.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  {{- include "raftkv.pod" . | nindent 2 }}
  containers:
    - name: backup
      {{- include "raftkv.container" . | nindent 6 }}
      command: {{ include "raftkv.idle" . }}
      resources: {{- toYaml .Values.backup.resources | nindent 8 }}
      volumeMounts:
        - {name: backups, mountPath: /backups, readOnly: true}
  volumes:
    - {name: backups, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
{{- end }}
{{- end }}
