# Three nodes on one machine:
#
#   docker compose up -d --build --wait
#   docker compose exec node1 kv-cli put key1 value1
#
# The profile "five" adds two nodes, which join the running cluster (docs/members.md):
#
#   docker compose --profile five up -d --wait
#
# Each node listens on a port of its own, the same inside and outside, so that the leader's address in
# an answer has the right port on both sides. The nodes do not wait for each other: none could begin.
#
# From the environment, or a file .env beside this one: KV_HEAP, KV_LOG_LEVEL, KV_JAVA_OPTS, and the times of
# elections, of which a node knows its own defaults: KV_ELECTION_TIMEOUT_MIN_MS, KV_ELECTION_TIMEOUT_MAX_MS,
# KV_HEARTBEAT_MS.

x-node: &node
  # All nodes say how the image is made, so that none looks for it in a registry. It is made once.
  build: .
  image: raftkv
  # Back after a failure and after a restart of the machine; `docker stop` and `docker kill` are respected.
  restart: unless-stopped
  stop_grace_period: 10s
  # The first node to start creates the cluster secret, which users need (docs/tls.md). If that node already has
  # data, it leaves the file empty, and the cluster keeps running without a secret.
  command:
    - sh
    - -ec
    - |
      secret=/secret/cluster.secret
      if [ ! -e $$secret ]; then
        new=$$(mktemp -p /secret)
        [ -e /data/identity ] || head -c 32 /dev/urandom | base64 >$$new
        ln $$new $$secret 2>/dev/null || [ -e $$secret ]
        rm $$new
      fi
      [ ! -s $$secret ] || export KV_CLUSTER_SECRET_FILE=$$secret
      exec kv-server

x-environment: &environment
  KV_LISTEN: 0.0.0.0
  # The founders. This list stays as it is when members are added or removed.
  KV_PEERS: 1=node1:9001,2=node2:9002,3=node3:9003
  KV_JOIN: node1:9001,node2:9002,node3:9003
  # For kv-cli in the containers, which finds any further members by itself.
  KV_ENDPOINTS: node1:9001,node2:9002,node3:9003
  KV_DISCOVER: "true"
  # Without a value here: passed on if set.
  KV_HEAP:
  KV_LOG_LEVEL:
  KV_JAVA_OPTS:
  KV_ELECTION_TIMEOUT_MIN_MS:
  KV_ELECTION_TIMEOUT_MAX_MS:
  KV_HEARTBEAT_MS:

services:
  node1:
    <<: *node
    hostname: node1
    environment: {<<: *environment, KV_ID: 1, KV_PORT: 9001}
    ports: ["127.0.0.1:9001:9001"]
    volumes: ["node1:/data", "secret:/secret"]

  node2:
    <<: *node
    hostname: node2
    environment: {<<: *environment, KV_ID: 2, KV_PORT: 9002}
    ports: ["127.0.0.1:9002:9002"]
    volumes: ["node2:/data", "secret:/secret"]

  node3:
    <<: *node
    hostname: node3
    environment: {<<: *environment, KV_ID: 3, KV_PORT: 9003}
    ports: ["127.0.0.1:9003:9003"]
    volumes: ["node3:/data", "secret:/secret"]

  node4:
    <<: *node
    profiles: [five]
    hostname: node4
    environment: {<<: *environment, KV_ID: 4, KV_PORT: 9004}
    ports: ["127.0.0.1:9004:9004"]
    volumes: ["node4:/data", "secret:/secret"]

  node5:
    <<: *node
    profiles: [five]
    hostname: node5
    environment: {<<: *environment, KV_ID: 5, KV_PORT: 9005}
    ports: ["127.0.0.1:9005:9005"]
    volumes: ["node5:/data", "secret:/secret"]

volumes:
  secret:
  node1:
  node2:
  node3:
  node4:
  node5:
