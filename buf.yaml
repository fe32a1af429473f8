# For `buf lint` and `buf breaking`; the build itself needs neither.
version: v2
modules:
  - path: proto
    excludes:
      - proto/third_party
      - proto/target
  - path: proto/third_party
lint:
  use:
    - STANDARD
  ignore:
    # Vendored as they are.
    - proto/third_party
  ignore_only:
    # The name of the internal service is fixed by the design: raft.v1.RaftPeer. The packages and names
    # below proto/etcd are fixed by etcd's API.
    SERVICE_SUFFIX:
      - proto/raft/v1/raft_peer.proto
      - proto/etcd
    DIRECTORY_SAME_PACKAGE:
      - proto/etcd
    ENUM_VALUE_PREFIX:
      - proto/etcd
    ENUM_ZERO_VALUE_SUFFIX:
      - proto/etcd
    FIELD_LOWER_SNAKE_CASE:
      - proto/etcd
    PACKAGE_DIRECTORY_MATCH:
      - proto/etcd
    PACKAGE_VERSION_SUFFIX:
      - proto/etcd
    RPC_REQUEST_RESPONSE_UNIQUE:
      - proto/etcd
    RPC_REQUEST_STANDARD_NAME:
      - proto/etcd
    RPC_RESPONSE_STANDARD_NAME:
      - proto/etcd
breaking:
  use:
    # The strictest set: unlike WIRE_JSON, it also forbids removing an RPC or renaming generated classes.
    - FILE
