{{- /* There is no default (ADR 101). With --reuse-values, a release of an earlier chart lacks the whole section. */}}
{{- $policy := .Values.networkPolicy | default dict }}
{{- if not (kindIs "bool" $policy.enabled) }}
  {{- $env := .Values.env | default dict }}
  {{- $isTlsRelaxed := or .Values.tls.optional (hasKey $env "KV_TLS_OPTIONAL") (hasKey $env "KV_TLS_CLIENT_AUTH") }}
  {{- if $policy.from }}
    {{- fail "networkPolicy.from needs networkPolicy.enabled=true" }}
  {{- else if or (not .Values.tls.enabled) $isTlsRelaxed }}
    {{- fail "without required TLS, every pod in Kubernetes can reach the keys. Set networkPolicy.enabled=true to admit only this namespace and networkPolicy.from, or networkPolicy.enabled=false to create no policy, as when you have your own: see 'Who can connect' in docs/kubernetes.md" }}
  {{- end }}
{{- else if $policy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "raftkv.nodeLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9001}, {port: 9201}]
      from:
        # This namespace, which has the other nodes and the backups.
        - podSelector: {}
        {{- with $policy.from }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    # For probes and Prometheus. It shows no keys or values.
    - ports: [{port: 9101}]
{{- end }}
