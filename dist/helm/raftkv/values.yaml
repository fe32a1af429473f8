# See docs/kubernetes.md.

# No image is published: build the Dockerfile, and push the result to your registry.
image:
  repository: raftkv
  tag: "" # defaults to the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of pods. Additional pods join automatically. Run `kv-cli member remove` before you lower it.
replicas: 3

# Pods 1 to this number form the cluster. It cannot be changed later.
founders: 3

# A node sizes itself by the memory limit: 2Gi gives a heap of 1 GiB and 512 MiB of buffers. There is no CPU
# limit, because a throttled leader misses its heartbeats.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# The volume of each pod. Every write waits for an fsync, so choose an SSD.
storage:
  size: 20Gi
  className: "" # defaults to the cluster's default class

# Additional environment variables for kv-server, such as KV_HEAP or KV_LOG_LEVEL.
env: {}

# A Secret whose key "secret" is the cluster secret. By default, `helm install` generates NAME-cluster-secret. `helm template`
# and Argo CD require it, because they would generate a different secret each time.
clusterSecret: ""

# Who can reach ports 9001 and 9201. The network plugin must enforce NetworkPolicies.
networkPolicy:
  # true: admits this namespace and `from`. false: creates no policy, so everyone can connect unless you have your own.
  # Unless TLS is required, you must choose.
  enabled: null
  # Further peers, as in a NetworkPolicy: namespaceSelector, podSelector or ipBlock.
  from: []

tls:
  enabled: false
  # Also accepts connections without TLS. A running cluster needs this stage while you turn TLS on or off.
  optional: false
  # A Secret with ca.crt, and nodeN.crt and nodeN.key for each pod. Defaults to NAME-nodes.
  nodesSecret: ""
  # For backups: a Secret with an operator's ca.crt, tls.crt and tls.key. Defaults to NAME-operator.
  operatorSecret: ""

backup:
  enabled: false
  # Runs the archiver instead of the scheduled job. It saves every write to the volume's directory "archive", with a
  # new base backup each day. The volume then also needs space for everything written in `keep` + 1 days.
  follow: false
  schedule: "0 3 * * *"
  keep: 7
  # The volume needs space for one backup more than it keeps, and after a restore also for the old cluster's
  # files, until you delete them. It outlives the release.
  size: 50Gi
  className: ""
  existingClaim: "" # used instead of a new volume
  # Also keeps a copy at s3://BUCKET/PREFIX. Clear it to rehearse a restore, or the rehearsal writes to production's prefix.
  copyTo: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 512Mi}

# How backups and a restore reach a bucket.
s3:
  # A Secret whose keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL.
  secret: ""
  # Instead of keys: a service account that has a role.
  serviceAccount: ""
  # A Secret whose ca.crt has issued the server's certificate.
  caSecret: ""

# `helm install` restores the data before it starts the nodes. It does so once: upgrades ignore these values.
restore:
  # An s3:// URL, or a path in `claim`.
  from: ""
  # An index or a time, for an archive.
  until: ""
  # The volume that has the source: NAME-backup, or data-NAME-N of a surviving pod.
  claim: ""
  # Allows the nodes' volumes to have data, which is moved aside.
  replace: false
  # Further options of `kv-server restore`, such as --keep-leases.
  options: []

# The pods mount their volumes but run no node, so that you can inspect the files.
maintenance: false

# OnDelete changes no running pod, so that you can give a change to a broken pod first.
updateStrategy: RollingUpdate

# Makes Kubernetes itself refuse a rolling update while a pod is down. Needs Kubernetes 1.30, and the permission to
# create a ValidatingAdmissionPolicy.
admissionPolicy: false

# required: one pod per machine. preferred: pods may share a machine, whose failure can then stop the cluster.
# Either way, pods prefer different zones.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
clusterDomain: cluster.local

# These two meet the restricted Pod Security level. 10001 is the image's user.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
