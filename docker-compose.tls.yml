# The nodes of docker-compose.yml, with TLS:
#
#   docker compose -f docker-compose.tls.yml up -d --build --wait
#   docker compose -f docker-compose.tls.yml exec node1 kv-cli put key1 value1
#   docker compose -f docker-compose.tls.yml run --rm ui
#
# The status pages, http://localhost:19001 to 19003, do not use TLS. They show no keys, and are published on
# loopback only.
#
# The first start creates the certificates in a volume that all nodes share. On separate machines, give each node
# only its own directory. To issue a client certificate, run `kv-server cert client NAME --dir /certs` in a node's
# container. Removing a member requires an operator certificate: `kv-server cert operator NAME --dir /certs`.

services:
  certificates:
    build: .
    image: raftkv
    command: [sh, -c, "[ -d /certs/authority ] || kv-server cert init --dir /certs --nodes 1=node1,2=node2,3=node3"]
    healthcheck: {disable: true}
    volumes: ["certs:/certs"]

  node1:
    extends: {file: docker-compose.yml, service: node1}
    depends_on: {certificates: {condition: service_completed_successfully}}
    environment:
      KV_TLS_CERT: /certs/node1/tls.crt
      KV_TLS_KEY: /certs/node1/tls.key
      KV_TLS_CA: /certs/node1/ca.crt
    volumes: ["certs:/certs"]

  node2:
    extends: {file: docker-compose.yml, service: node2}
    depends_on: {certificates: {condition: service_completed_successfully}}
    environment:
      KV_TLS_CERT: /certs/node2/tls.crt
      KV_TLS_KEY: /certs/node2/tls.key
      KV_TLS_CA: /certs/node2/ca.crt
    volumes: ["certs:/certs"]

  node3:
    extends: {file: docker-compose.yml, service: node3}
    depends_on: {certificates: {condition: service_completed_successfully}}
    environment:
      KV_TLS_CERT: /certs/node3/tls.crt
      KV_TLS_KEY: /certs/node3/tls.key
      KV_TLS_CA: /certs/node3/ca.crt
    volumes: ["certs:/certs"]

  more-certificates:
    extends: {service: certificates}
    profiles: [five]
    depends_on: {certificates: {condition: service_completed_successfully}}
    command:
      - sh
      - -ec
      - for id in 4 5; do [ -d /certs/node$$id ] || kv-server cert node $$id=node$$id --dir /certs; done

  node4:
    extends: {file: docker-compose.yml, service: node4}
    depends_on: {more-certificates: {condition: service_completed_successfully}}
    environment:
      KV_TLS_CERT: /certs/node4/tls.crt
      KV_TLS_KEY: /certs/node4/tls.key
      KV_TLS_CA: /certs/node4/ca.crt
    volumes: ["certs:/certs"]

  node5:
    extends: {file: docker-compose.yml, service: node5}
    depends_on: {more-certificates: {condition: service_completed_successfully}}
    environment:
      KV_TLS_CERT: /certs/node5/tls.crt
      KV_TLS_KEY: /certs/node5/tls.key
      KV_TLS_CA: /certs/node5/ca.crt
    volumes: ["certs:/certs"]

  archiver-certificate:
    extends: {service: certificates}
    profiles: [archive]
    depends_on: {certificates: {condition: service_completed_successfully}}
    command: [sh, -c, "[ -d /certs/operator-archiver ] || kv-server cert operator archiver --dir /certs"]

  archiver:
    extends: {file: docker-compose.yml, service: archiver}
    depends_on: {archiver-certificate: {condition: service_completed_successfully}}
    environment:
      KV_TLS_CERT: /certs/operator-archiver/tls.crt
      KV_TLS_KEY: /certs/operator-archiver/tls.key
      KV_TLS_CA: /certs/operator-archiver/ca.crt
    volumes: ["certs:/certs"]

  ui-certificate:
    extends: {service: certificates}
    profiles: [ui]
    command: [sh, -c, "[ -d /certs/client-ui ] || kv-server cert client ui --dir /certs"]

  ui:
    extends: {file: docker-compose.yml, service: ui}
    depends_on: {ui-certificate: {condition: service_completed_successfully}}
    environment:
      KV_TLS_CERT: /certs/client-ui/tls.crt
      KV_TLS_KEY: /certs/client-ui/tls.key
      KV_TLS_CA: /certs/client-ui/ca.crt
    volumes: ["certs:/certs:ro"]

volumes:
  archive:
  certs:
  secret:
  node1:
  node2:
  node3:
  node4:
  node5:
