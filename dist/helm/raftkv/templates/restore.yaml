{{- /* A restore consists of hooks that run before `helm install` creates the nodes (ADR 124). The nodes' pods know nothing
of it, so a volume that is lost later is replaced like any other.

  weight 0   the claim of the restored node, unless it exists
  weight 1   a Job restores that node
  weight 2   a Job for each other claim moves its data aside
  weight 3   a ConfigMap says that it is done. Like all hooks, it outlives the release
*/}}

{{- /* Takes the chart, the node's id, the hook's weight, the arguments of `kv-server restore`, and the source's claim. */}}
{{- define "raftkv.restoreJob" -}}
{{- $id := index . 1 }}
{{- $weight := index . 2 }}
{{- $arguments := index . 3 }}
{{- $source := index . 4 }}
{{- with first . }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-restore-{{ $id }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-weight: {{ quote $weight }}
    # A finished pod would keep its claim from ever being deleted.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        {{- include "raftkv.releaseLabels" . | nindent 8 }}
        app.kubernetes.io/component: restore
    spec:
      {{- include "raftkv.pod" . | nindent 6 }}
      {{- include "raftkv.s3Pod" . | indent 6 }}
      restartPolicy: Never
      containers:
        - name: restore
          {{- include "raftkv.container" . | nindent 10 }}
          {{- /* The ConfigMap decides whether a restore may be repeated. */}}
          command: [kv-server, restore, --again, --id, {{ quote $id }}, --data-dir, /data/node]
          args: {{ toJson $arguments }}
          {{- include "raftkv.s3Container" . | indent 10 }}
          env:
            {{- include "raftkv.s3Env" . | indent 12 }}
            {{- /* Such as KV_HEAP. */}}
            {{- range $name, $value := .Values.env }}
            - {name: {{ quote $name }}, value: {{ quote $value }}}
            {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            {{- include "raftkv.s3Mounts" . | indent 12 }}
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- if $source }}
            - {name: source, mountPath: /source}
            {{- end }}
      volumes:
        {{- include "raftkv.s3Volumes" . | indent 8 }}
        - {name: data, persistentVolumeClaim: {claimName: data-{{ .Release.Name }}-{{ $id }}}}
        - {name: tmp, emptyDir: {}}
        {{- with $source }}
        - {name: source, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
{{- end }}
{{- end }}

{{- $restore := .Values.restore | default dict }}
{{- if and (not $restore.from) (or $restore.until $restore.claim $restore.replace $restore.options) }}
  {{- fail "a restore needs restore.from" }}
{{- end }}

{{- if $restore.from }}
  {{- $name := .Release.Name }}
  {{- /* A number in a values file is a float, which would be printed with an exponent. */}}
  {{- $until := $restore.until | default "" }}
  {{- $until = ternary $until (int64 $until | toString) (kindIs "string" $until) }}
  {{- $source := $restore.claim | default "" }}
  {{- $request := toJson (list $restore.from $until $source) }}
  {{- $isDone := eq $request (dig "data" "request" "" (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-restored"))) }}
  {{- $claims := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
  {{- if not $claims }}
    {{- fail "restore.from needs `helm install`, which can see whether the restore is done. With `helm template` or Argo CD, remove it" }}
  {{- else if and .Release.IsInstall $isDone }}
    {{- fail (printf "this restore is already done: remove restore.from. To restore again, first delete the ConfigMap %s-restored" $name) }}
  {{- else if and .Release.IsUpgrade (not $isDone) }}
    {{- fail "only `helm install` restores: run `helm uninstall` first, which keeps the volumes, or remove restore.from" }}
  {{- else if eq (hasPrefix "s3://" $restore.from) (ne $source "") }}
    {{- fail "restore.from must be an s3:// URL, or else a path in the volume restore.claim" }}
  {{- end }}

  {{- if .Release.IsInstall }}
    {{- $prefix := printf "data-%s-" $name }}
    {{- $ids := list }}
    {{- $hasSource := not $source }}
    {{- range $claims.items }}
      {{- if regexMatch (printf "^%s[0-9]+$" $prefix) .metadata.name }}
        {{- $ids = append $ids (trimPrefix $prefix .metadata.name) }}
      {{- end }}
      {{- $hasSource = or $hasSource (eq .metadata.name $source) }}
    {{- end }}
    {{- /* A survivor is restored on its own volume, which may be in another zone than the others. */}}
    {{- $isSurvivor := and (hasPrefix $prefix $source) (has (trimPrefix $prefix $source) $ids) }}
    {{- $id := ternary (trimPrefix $prefix $source) "1" $isSurvivor }}
    {{- $others := without $ids $id }}
    {{- if and $claims (not $hasSource) }}
      {{- fail (printf "restore.claim: there is no claim %s" $source) }}
    {{- else if gt (int $id) (int .Values.replicas) }}
      {{- fail (printf "pod %s is restored, so replicas must be at least that" $id) }}
    {{- else if and $others (not $restore.replace) }}
      {{- fail (printf "the volume %s%s exists: to move the old data aside, set restore.replace=true" $prefix (first $others)) }}
    {{- end }}

    {{- $arguments := list (print (ternary "/data/" (ternary "/source/" "" (ne $source "")) $isSurvivor) $restore.from) }}
    {{- if $until }}{{ $arguments = concat $arguments (list "--until" $until) }}{{ end }}
    {{- if $restore.replace }}{{ $arguments = append $arguments "--replace" }}{{ end }}
    {{- $arguments = concat $arguments ($restore.options | default list) }}

    {{- /* Helm deletes an existing hook before it creates it, so an existing claim must never be one. */}}
    {{- if not (has $id $ids) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $prefix }}{{ $id }}
  labels: {{- include "raftkv.nodeLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install
spec: {{- include "raftkv.claimSpec" . | nindent 2 }}
    {{- end }}
    {{- include "raftkv.restoreJob" (list . $id 1 $arguments (ternary "" $source $isSurvivor)) }}
    {{- range $others }}
      {{- include "raftkv.restoreJob" (list $ . 2 (list "--join") "") }}
    {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-restored
  labels: {{- include "raftkv.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-weight: "3"
data:
  request: {{ quote $request }}
  {{- end }}
{{- end }}
