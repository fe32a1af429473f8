{{/* The pod of a node. */}}
{{- define "raftkv.nodePod" -}}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.tls.enabled -}}
{{- $clusterSecret := include "raftkv.clusterSecret" . -}}
metadata:
  labels: {{- include "raftkv.nodeLabels" . | nindent 4 }}
    {{- if .Values.maintenance }}
    raftkv/maintenance: "true"
    {{- end }}
  {{- with .Values.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "raftkv.pod" . | nindent 2 }}
  affinity:
    podAntiAffinity:
      {{- if eq .Values.antiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- include "raftkv.nodeLabels" . | nindent 14 }}
      {{- end }}
      preferredDuringSchedulingIgnoredDuringExecution:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - weight: 100
          podAffinityTerm:
            topologyKey: {{ . }}
            labelSelector:
              matchLabels: {{- include "raftkv.nodeLabels" $ | nindent 16 }}
        {{- end }}
  containers:
    - name: node
      {{- include "raftkv.container" . | nindent 6 }}
      {{- if .Values.maintenance }}
      command: {{ include "raftkv.idle" . }}
      {{- else }}
      command: [kv-server]
      # The Service must drop the pod before its ports close. The hook does not remove the member, because it also runs
      # on every restart. The sleep action would need Kubernetes 1.30.
      lifecycle:
        preStop:
          exec: {command: [sleep, "5"]}
      # /livez answers while a node replays its log, and without a majority, which no restart would fix.
      startupProbe:
        httpGet: {path: /livez, port: monitoring, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 60
      livenessProbe:
        httpGet: {path: /livez, port: monitoring, scheme: {{ $scheme }}}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: /readyz, port: monitoring, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 3
      {{- end }}
      ports:
        - {name: grpc, containerPort: 9001}
        - {name: client, containerPort: 9201}
        - {name: monitoring, containerPort: 9101}
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: KV_ID
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
        - {name: KV_PORT, value: "9001"}
        - {name: KV_CLIENT_PORT, value: "9201"}
        - {name: KV_LISTEN, value: 0.0.0.0}
        - {name: KV_ADVERTISE, value: "$(POD_NAME).{{ include "raftkv.podDomain" . }}:9001"}
        - {name: KV_PEERS, value: "{{ include "raftkv.peers" . }}"}
        # The Service also leads to the members that joined later.
        - {name: KV_JOIN, value: "{{ include "raftkv.endpoints" . }},{{ include "raftkv.serviceHost" . }}:9001"}
        - name: KV_JOIN_REQUIRED
          valueFrom: {configMapKeyRef: {name: {{ .Release.Name }}-pods, key: addresses}}
        # For kv-cli in `kubectl exec`.
        - {name: KV_ENDPOINTS, value: "{{ include "raftkv.endpoints" . }}"}
        - {name: KV_DISCOVER, value: "true"}
        # A subdirectory, because the root of a volume belongs to root and may contain lost+found.
        - {name: KV_DATA_DIR, value: /data/node}
        - {name: KV_LOG_TO, value: console}
        - {name: KV_HTTP_PORT, value: "9101"}
        - {name: KV_HTTP_LISTEN, value: 0.0.0.0}
        {{- if .Values.maintenance }}
        # Tells a script that no node runs in this pod.
        - {name: MAINTENANCE, value: "yes"}
        {{- end }}
        {{- if .Values.tls.enabled }}
        {{- if .Values.tls.optional }}
        - {name: KV_TLS_OPTIONAL, value: "yes"}
        {{- end }}
        - {name: KV_HTTP_TLS, value: "yes"}
        - {name: KV_TLS_CA, value: /tls/ca.crt}
        - {name: KV_TLS_CERT, value: "/tls/node$(KV_ID).crt"}
        - {name: KV_TLS_KEY, value: "/tls/node$(KV_ID).key"}
        {{- end }}
        {{- if $clusterSecret }}
        - {name: KV_CLUSTER_SECRET_FILE, value: /cluster/secret}
        {{- end }}
        {{- range $name, $value := .Values.env }}
        - {name: {{ quote $name }}, value: {{ quote $value }}}
        {{- end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
        {{- if $clusterSecret }}
        - {name: cluster-secret, mountPath: /cluster, readOnly: true}
        {{- end }}
        {{- if .Values.tls.enabled }}
        # The whole Secret: a subPath mount would never see a renewed certificate.
        - {name: tls, mountPath: /tls, readOnly: true}
        {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- with $clusterSecret }}
    - name: cluster-secret
      secret:
        secretName: {{ quote . }}
        defaultMode: 0440
    {{- end }}
    {{- if .Values.tls.enabled }}
    - name: tls
      secret:
        secretName: {{ .Values.tls.nodesSecret | default (print .Release.Name "-nodes") | quote }}
        defaultMode: 0440
    {{- end }}
{{- end }}
