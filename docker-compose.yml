# Three nodes on one machine:
#
#   docker compose up -d --build --wait
#   docker compose exec node1 kv-cli put key1 value1
#
# The status pages are http://localhost:19001 to 19003. If one of these ports is in use, choose another with
# KV_STATUS_PORT1, KV_STATUS_PORT2 and so on. This starts the key browser, and prints its address:
#
#   docker compose run --rm ui
#
# The profile "five" adds two nodes, which join the running cluster (docs/members.md):
#
#   docker compose --profile five up -d --wait
#
# The profile "archive" adds a continuous backup, in the volume of that name (docs/backup.md):
#
#   docker compose --profile archive up -d --wait
#
# Each node has its own port, published under the same number, so that the leader's port in a response is valid
# both inside and outside Docker. There is no depends_on between nodes: none becomes healthy without the others.
#
# Optional settings, read from the environment or from a .env file in this directory: KV_HEAP, KV_LOG_LEVEL,
# KV_JAVA_OPTS, KV_ELECTION_TIMEOUT_MIN_MS, KV_ELECTION_TIMEOUT_MAX_MS and KV_HEARTBEAT_MS.

x-node: &node
  # Every node has a build section, so that Compose builds the image if it cannot pull it. It is built once.
  build: .
  image: raftkv
  # Restart after a crash or a reboot, but not after `docker stop` or `docker kill`.
  restart: unless-stopped
  stop_grace_period: 10s
  # The first node to start creates the cluster secret, which authentication requires (docs/tls.md). If that node
  # already has data, it leaves the file empty, and the cluster keeps running without a secret.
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
  KV_HTTP_LISTEN: 0.0.0.0
  KV_HTTP_PORT: 9101
  # The founding members. Do not change this list when you add or remove members.
  KV_PEERS: 1=node1:9001,2=node2:9002,3=node3:9003
  KV_JOIN: node1:9001,node2:9002,node3:9003
  # For kv-cli in the containers, which discovers the other members automatically.
  KV_ENDPOINTS: node1:9001,node2:9002,node3:9003
  KV_DISCOVER: "true"
  # Passed through from the environment, if set.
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
    environment: {<<: *environment, KV_ID: 1, KV_PORT: 9001, KV_HTTP_ADVERTISE: "localhost:${KV_STATUS_PORT1:-19001}"}
    ports: ["127.0.0.1:9001:9001", "127.0.0.1:${KV_STATUS_PORT1:-19001}:9101"]
    volumes: ["node1:/data", "secret:/secret"]

  node2:
    <<: *node
    hostname: node2
    environment: {<<: *environment, KV_ID: 2, KV_PORT: 9002, KV_HTTP_ADVERTISE: "localhost:${KV_STATUS_PORT2:-19002}"}
    ports: ["127.0.0.1:9002:9002", "127.0.0.1:${KV_STATUS_PORT2:-19002}:9101"]
    volumes: ["node2:/data", "secret:/secret"]

  node3:
    <<: *node
    hostname: node3
    environment: {<<: *environment, KV_ID: 3, KV_PORT: 9003, KV_HTTP_ADVERTISE: "localhost:${KV_STATUS_PORT3:-19003}"}
    ports: ["127.0.0.1:9003:9003", "127.0.0.1:${KV_STATUS_PORT3:-19003}:9101"]
    volumes: ["node3:/data", "secret:/secret"]

  node4:
    <<: *node
    profiles: [five]
    hostname: node4
    environment: {<<: *environment, KV_ID: 4, KV_PORT: 9004, KV_HTTP_ADVERTISE: "localhost:${KV_STATUS_PORT4:-19004}"}
    ports: ["127.0.0.1:9004:9004", "127.0.0.1:${KV_STATUS_PORT4:-19004}:9101"]
    volumes: ["node4:/data", "secret:/secret"]

  node5:
    <<: *node
    profiles: [five]
    hostname: node5
    environment: {<<: *environment, KV_ID: 5, KV_PORT: 9005, KV_HTTP_ADVERTISE: "localhost:${KV_STATUS_PORT5:-19005}"}
    ports: ["127.0.0.1:9005:9005", "127.0.0.1:${KV_STATUS_PORT5:-19005}:9101"]
    volumes: ["node5:/data", "secret:/secret"]

  archiver:
    build: .
    image: raftkv
    profiles: [archive]
    restart: unless-stopped
    command: [kv-cli, backup, --follow, /archive]
    # Ready once it has a base backup. `kv-cli status` shows the archive's lag.
    healthcheck: {test: "ls /archive/base-*.snap", interval: 5s, start_period: 1m}
    environment:
      KV_ENDPOINTS: node1:9001,node2:9002,node3:9003
      KV_DISCOVER: "true"
      # With authentication, a user with the role root. Passed through from the environment, if set.
      KV_USER:
      KV_PASSWORD:
    volumes: ["archive:/archive"]

  # The key browser listens only on loopback, so it needs the host's network. Docker Desktop has a setting for that.
  ui:
    build: .
    image: raftkv
    profiles: [ui]
    network_mode: host
    entrypoint: [kv-cli, ui]
    healthcheck: {disable: true}
    environment:
      # With authentication. Passed through from the environment, if set.
      KV_USER:
      KV_PASSWORD:

volumes:
  archive:
  secret:
  node1:
  node2:
  node3:
  node4:
  node5:
