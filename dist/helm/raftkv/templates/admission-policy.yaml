{{- if .Values.admissionPolicy }}
{{- $name := printf "raftkv.%s.%s" .Release.Namespace .Release.Name }}
# Refuses a rolling update while a pod is down, whichever tool starts it. The chart's own check runs only in `helm upgrade`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets]
        resourceNames: [{{ quote .Release.Name }}]
        operations: [UPDATE]
  variables:
    - name: rolls
      expression: >-
        object.spec.updateStrategy.type != 'OnDelete' &&
        (object.spec.template != oldObject.spec.template || oldObject.spec.updateStrategy.type == 'OnDelete')
    - name: maintenance
      expression: >-
        !has(object.spec.template.spec.containers[0].readinessProbe) ||
        !has(oldObject.spec.template.spec.containers[0].readinessProbe)
    - name: ready
      expression: "has(oldObject.status.readyReplicas) ? oldObject.status.readyReplicas : 0"
  validations:
    - expression: >-
        !variables.rolls || variables.maintenance || variables.ready == 0 || variables.ready >= oldObject.spec.replicas
      message: >-
        not all pods are ready, and this update would stop another one. Wait for them. If they need this change, see
        'Repair a pod' in docs/kubernetes.md
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "raftkv.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
