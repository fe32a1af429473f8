# Three nodes on one machine:
#
#   docker compose up -d --build --wait
#   docker compose exec node1 kv-cli put key1 value1
#
# Each node listens on a port of its own, the same inside and outside, so that the leader's address in
# an answer has the right port on both sides. The nodes do not wait for each other: none could begin.
#
# From the environment, or a file .env beside this one: KV_HEAP, KV_LOG_LEVEL, KV_JAVA_OPTS, and the times of
# elections, of which a node knows its own defaults: KV_ELECTION_TIMEOUT_MIN_MS, KV_ELECTION_TIMEOUT_MAX_MS,
# KV_HEARTBEAT_MS.

x-node: &node
  # All three say how the image is made, so that none looks for it in a registry. It is made once.
  build: .
  image: raftkv
  # Back after a failure and after a restart of the machine; `docker stop` and `docker kill` are respected.
  restart: unless-stopped
  stop_grace_period: 10s

x-environment: &environment
  KV_LISTEN: 0.0.0.0
  KV_PEERS: 1=node1:9001,2=node2:9002,3=node3:9003
  KV_ENDPOINTS: node1:9001,node2:9002,node3:9003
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
    volumes: ["node1:/data"]

  node2:
    <<: *node
    hostname: node2
    environment: {<<: *environment, KV_ID: 2, KV_PORT: 9002}
    ports: ["127.0.0.1:9002:9002"]
    volumes: ["node2:/data"]

  node3:
    <<: *node
    hostname: node3
    environment: {<<: *environment, KV_ID: 3, KV_PORT: 9003}
    ports: ["127.0.0.1:9003:9003"]
    volumes: ["node3:/data"]

volumes:
  node1:
  node2:
  node3:
