apiVersion: v2
name: raftkv
description: A strongly consistent, replicated key-value store
type: application
# Both repeat the revision in pom.xml.
version: 1.10.0
appVersion: "1.10.0"
# StatefulSet ordinals that start at 1, and the pod-index label.
kubeVersion: ">=1.28.0-0"
