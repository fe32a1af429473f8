# For clients. It leads to the ready nodes, each of which accepts reads and writes. Nodes join
# through port 9001, which serves clients too.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  selector: {{- include "raftkv.nodeLabels" . | nindent 4 }}
  ports:
    - {name: grpc, port: 9001, targetPort: grpc}
    - {name: client, port: 9201, targetPort: client}
---
# Gives each pod a DNS name.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # A node becomes ready only after its peers have reached it.
  publishNotReadyAddresses: true
  selector: {{- include "raftkv.nodeLabels" . | nindent 4 }}
  ports:
    - {name: grpc, port: 9001, targetPort: grpc}
    - {name: client, port: 9201, targetPort: client}
    - {name: monitoring, port: 9101, targetPort: monitoring}
