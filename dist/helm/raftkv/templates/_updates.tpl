{{/* Refuses upgrades whose rolling update would cost the quorum. The StatefulSet controller does not prevent that: it
replaces the highest pod even if a lower one is down, and ignores disruption budgets. */}}

{{/* Changes whenever an upgrade may start a rolling update. */}}
{{- define "raftkv.rollout" -}}
{{ print .Values.updateStrategy (include "raftkv.nodePod" .) | sha256sum | trunc 16 }}
{{- end }}

{{- define "raftkv.checkRollingUpdate" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $changed := ne (dig "metadata" "annotations" "raftkv/rollout" "" $installed) (include "raftkv.rollout" .) }}
{{- if and $installed $changed (not .Values.maintenance) (ne .Values.updateStrategy "OnDelete") }}
  {{- $new := include "raftkv.nodePod" . | fromYaml }}
  {{- $serving := list }}
  {{- range $pod := (lookup "v1" "Pod" .Release.Namespace "").items }}
    {{- $owned := eq (dig "metadata" "generateName" "" $pod) (print $.Release.Name "-") }}
    {{- $isNode := dig "readinessProbe" "" (first $pod.spec.containers) }}
    {{- range dig "status" "conditions" list $pod }}
      {{- if and $owned $isNode (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}
        {{- $serving = append $serving $pod.metadata.name }}
        {{- include "raftkv.checkPeers" (list $ $pod $new) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- if and $serving (lt (len $serving) (int $installed.spec.replicas)) }}
    {{- fail (printf "only %d of %v pods are ready (%s), and this upgrade would stop one of them. Wait for the others. If they need this change, see 'Repair a pod' in docs/kubernetes.md" (len $serving) $installed.spec.replicas (join ", " $serving)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Fails unless the nodes of a running pod and of the new template can reach each other. Takes the chart and both. */}}
{{- define "raftkv.checkPeers" -}}
{{- $chart := index . 0 }}
{{- $old := include "raftkv.peerSettings" (list $chart (index . 1)) | fromYaml }}
{{- $new := include "raftkv.peerSettings" (list $chart (index . 2)) | fromYaml }}
{{- if ne $old.peers $new.peers }}
  {{- fail "clusterDomain cannot change, because it is part of the members' addresses. Restore the data into a new release instead" }}
{{- end }}
{{- if and (ne $old.tls $new.tls) (not (or $old.tlsOptional $new.tlsOptional)) }}
  {{- fail "pods with and without TLS cannot reach each other. Upgrade with tls.enabled=true,tls.optional=true first, and wait for the rollout: see 'TLS' in docs/kubernetes.md" }}
{{- end }}
{{- $isStaged := or (and (not $old.secret) $new.secretOptional) (and (not $new.secret) $old.secretOptional) }}
{{- if and (ne $old.secret $new.secret) (not $isStaged) }}
  {{- fail "pods with different cluster secrets cannot reach each other. Keep clusterSecret, and change the Secret's content in the passes of 'The cluster secret' in docs/tls.md. To add a first secret, also set env.KV_CLUSTER_SECRET_OPTIONAL=yes" }}
{{- end }}
{{- end }}

{{/* The settings of a pod that its peers must share. Takes the chart and the pod. */}}
{{- define "raftkv.peerSettings" -}}
{{- $pod := index . 1 }}
{{- $env := dict }}
{{- range (first $pod.spec.containers).env }}{{ $_ := set $env .name .value }}{{ end }}
{{- $name := "" }}
{{- range $pod.spec.volumes }}{{ if eq .name "cluster-secret" }}{{ $name = .secret.secretName }}{{ end }}{{ end }}
peers: {{ quote $env.KV_PEERS }}
tls: {{ hasKey $env "KV_TLS_CERT" }}
tlsOptional: {{ hasKey $env "KV_TLS_OPTIONAL" }}
secret: {{ and $name (dig "data" "secret" $name (lookup "v1" "Secret" (first .).Release.Namespace $name)) | quote }}
secretOptional: {{ hasKey $env "KV_CLUSTER_SECRET_OPTIONAL" }}
{{- end }}
