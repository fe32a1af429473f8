package raftkv.server;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import raftkv.api.etcd.EtcdVersion;

/** The options as typed; {@link OptionValues} checks and interprets them. */
@Command(
    name = "kv-server",
    header = "Runs one node of raft-kv, a replicated key-value store.%n",
    customSynopsis = {
      "  kv-server --id 1 --port 9001                      a single node",
      "  kv-server --id 1 --port 9001 --peers 9002,9003    one of three local nodes",
      "  kv-server --id 1 --port 9001 --listen 0.0.0.0 \\",
      "      --peers 1=kv1:9001,2=kv2:9001,3=kv3:9001      one of three machines",
      "  kv-server --id 4 --port 9001 --listen 0.0.0.0 \\",
      "      --join kv1:9001                               join a running cluster"
    },
    footerHeading = "%n",
    footer = {
      "Every option is also an environment variable: --data-dir is KV_DATA_DIR.",
      "Flags override variables, which override the --config file. KV_HEAP sets the",
      "heap size, and KV_JAVA_OPTS passes options to the JVM.",
      "",
      "A new cluster forms once all its founders are up; then it needs only a quorum.",
      "Use kv-cli to read, write and change members. SIGTERM or Ctrl-C stops the",
      "node; a leader transfers leadership first.",
      "",
      "Other commands:",
      "  kv-server config [OPTION...]    print each effective value and its source",
      "  kv-server cert ...              create TLS certificates",
      "  kv-server health ...            check whether a local node is ready",
      "  kv-server restore FILE ...      restore a backup, archive or etcd snapshot",
      "  kv-server extract FILE ...      export a prefix of a backup or an archive",
      "  kv-server export-etcd FILE ...  convert a backup or an archive for etcd",
      "  kv-server verify DIR|FILE       check a data directory, a backup or an archive",
      "  kv-server wal-dump DIR          print every WAL record (read-only)",
      "  kv-server snapshot-dump FILE    print a snapshot's contents (read-only)",
      "",
      "Exit codes:",
      "   0  stopped normally                12  corrupt storage",
      "   2  invalid options                 13  data from a newer version",
      "  10  port or directory unavailable   14  invariant violated",
      "  11  directory in use, a copy, or    15  write or fsync failed",
      "      of another node                 16  out of memory (also 3)",
      "                                      17  the members' histories have forked"
    })
final class Options {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Read options from this file, one per line: port = 9001.")
  @Nullable String config;

  @Option(
      names = "--id",
      paramLabel = "N",
      description = "This node's id, from 1 to 255. Required.")
  @Nullable Integer id;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "Port for both clients and peers. Required.")
  @Nullable Integer port;

  @Option(
      names = "--client-port",
      paramLabel = "PORT",
      description =
          "A further port for clients only. It has its own I/O threads, and is closed while the"
              + " node cannot serve. Default: none.")
  @Nullable Integer clientPort;

  @Option(
      names = "--advertise-client-port",
      paramLabel = "N",
      description =
          "The port at which clients reach --client-port, if a port mapping changes it. Default:"
              + " --client-port.")
  @Nullable Integer advertisedClientPort;

  @Option(
      names = "--shed-without-leader",
      arity = "0..1",
      fallbackValue = "yes",
      paramLabel = "yes|no",
      description =
          "Also close --client-port while the node is cut off from its leader. Without a quorum,"
              + " all nodes then close it. Default: no.")
  String shedWithoutLeader = "no";

  @Option(
      names = "--peers",
      paramLabel = "LIST",
      split = ",",
      description =
          "The founding members, with or without this node: id=host:port for each, or local"
              + " ports, whose numeric order (including --port) assigns the ids. Default: a"
              + " single-node cluster.")
  List<String> peers = new ArrayList<>();

  @Option(
      names = "--join",
      paramLabel = "LIST",
      split = ",",
      description =
          "Join a running cluster through any of these members, given as host:port or a local"
              + " port. With --peers, only the nodes listed there may form a new cluster. A sole"
              + " founder without --join-required first waits for all these addresses.")
  List<String> join = new ArrayList<>();

  @Option(
      names = "--join-required",
      paramLabel = "LIST",
      split = ",",
      description =
          "Like --join, but a founder without data forms no new cluster until all these nodes"
              + " have responded that they belong to none.")
  List<String> joinRequired = new ArrayList<>();

  @Option(
      names = "--replace",
      arity = "0..1",
      fallbackValue = "yes",
      paramLabel = "yes|no",
      description = "With --join: take over the id of a dead member at a new address.")
  String replace = "no";

  @Option(
      names = "--replica",
      arity = "0..1",
      fallbackValue = "yes",
      paramLabel = "yes|no",
      description = "With --join: join as a read replica, which never votes.")
  String replica = "no";

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Data directory. Default: data/node<id>.")
  @Nullable Path dataDirectory;

  @Option(
      names = "--listen",
      paramLabel = "ADDRESS",
      description =
          "Address to listen on. Without TLS or users, anyone who can connect has full access."
              + " Default: 127.0.0.1.")
  String listen = Addresses.LOOPBACK;

  @Option(
      names = "--advertise",
      paramLabel = "HOST[:PORT]",
      description =
          "Address at which clients reach this node, and peers too unless their --peers lists it."
              + " Default: its entry in --peers, else the listen address, or the host name for"
              + " 0.0.0.0.")
  @Nullable String advertise;

  @Option(
      names = "--etcd-version",
      paramLabel = "X.Y.Z",
      description = "Version to report to etcd's clients. Default: " + EtcdVersion.DEFAULT + ".")
  String etcdVersion = EtcdVersion.DEFAULT;

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      description =
          "Certificate chain of this node, from kv-server cert or your own CA. Default: no TLS.")
  @Nullable Path tlsCert;

  @Option(names = "--tls-key", paramLabel = "FILE", description = "Private key for --tls-cert.")
  @Nullable Path tlsKey;

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      description = "CA certificates that verify clients and peers.")
  @Nullable Path tlsCa;

  @Option(
      names = "--tls-client-auth",
      paramLabel = "yes|no",
      description = "Require client certificates; peers always need one. Default: yes.")
  String tlsClientAuth = "yes";

  @Option(
      names = "--tls-optional",
      paramLabel = "yes|no",
      description =
          "Also accept plaintext connections, while enabling TLS on a running cluster. Default:"
              + " no.")
  String tlsOptional = "no";

  @Option(
      names = "--tls-prefer",
      paramLabel = "http1|h2",
      description =
          "Protocol for TLS clients that offer both: http1 for JSON from curl, h2 for gRPC through"
              + " a proxy. Default: h2 with a raftkv:// certificate, else http1.")
  @Nullable String tlsPrefer;

  @Option(
      names = "--tls-operators",
      paramLabel = "CN,...",
      split = ",",
      hideParamSyntax = true,
      description =
          "With your own CA: the common names of operators. Default: every client, while"
              + " authentication is off.")
  List<String> tlsOperators = new ArrayList<>();

  @Option(
      names = "--tls-allowed-names",
      paramLabel = "CN,...",
      split = ",",
      hideParamSyntax = true,
      description = "With your own CA: the common names of the clients to accept. Default: all.")
  List<String> tlsAllowedNames = new ArrayList<>();

  @Option(
      names = "--cluster-secret-file",
      paramLabel = "FILE",
      description =
          "Secret by which members authenticate each other. Needed for users and"
              + " --tls-operators, except with certificates from kv-server cert.")
  @Nullable Path clusterSecretFile;

  @Option(
      names = "--cluster-secret-optional",
      arity = "0..1",
      fallbackValue = "yes",
      paramLabel = "yes|no",
      description =
          "Also accept members without a secret, while adding it to a running cluster. Default:"
              + " no.")
  String clusterSecretOptional = "no";

  @Option(
      names = "--token-ttl",
      paramLabel = "DURATION",
      description = "A login token expires after this long without a request. Default: 12h.")
  String tokenTtl = "12h";

  @Option(
      names = "--audit-prefix",
      paramLabel = "PREFIX",
      split = ",",
      hideParamSyntax = true,
      description =
          "Record in <data-dir>/audit.log who changes keys with this prefix. Repeatable, or"
              + " separated by commas. Set it on every node. Default: none.")
  List<String> auditPrefixes = new ArrayList<>();

  @Option(
      names = "--log-level",
      paramLabel = "LEVEL",
      description = "error, warn, info, debug or trace. Default: info.")
  String logLevel = "info";

  @Option(
      names = "--log-to",
      paramLabel = "WHERE",
      description = "console, file (<data-dir>/node.log) or both. Default: both.")
  String logTo = "both";

  @Option(
      names = "--slow-request-ms",
      paramLabel = "MS",
      description =
          "Log requests that take this long, with their keys and likely causes; 0 for none."
              + " Default: 100.")
  int slowRequestMs = 100;

  @Option(
      names = "--election-timeout-min-ms",
      paramLabel = "MS",
      description =
          "Minimum election timeout. Default: 150. Unless either timeout is set, both grow on"
              + " overloaded machines.")
  @Nullable Integer electionTimeoutMinMs;

  @Option(
      names = "--election-timeout-max-ms",
      paramLabel = "MS",
      description = "Maximum election timeout. Default: 300.")
  @Nullable Integer electionTimeoutMaxMs;

  @Option(
      names = "--heartbeat-ms",
      paramLabel = "MS",
      description = "The leader's heartbeat interval. Default: 50.")
  int heartbeatMs = ServerConfig.Times.DEFAULT.heartbeatMs();

  @Option(
      names = "--snapshot-log-bytes",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description =
          "WAL size between snapshots. Default: twice the last snapshot's size on disk, at least"
              + " 128MiB.")
  @Nullable Long snapshotLogBytes;

  @Option(
      names = "--retained-log-bytes",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description = "Minimum WAL to keep for lagging members after a snapshot. Default: 32MiB.")
  long retainedLogBytes = ServerConfig.Snapshots.DEFAULT_RETAINED_LOG_BYTES;

  @Option(
      names = "--disk-quota",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description =
          "Treat the disk as full when the data directory reaches this size. Default: no quota.")
  long diskQuotaBytes;

  @Option(
      names = "--http-port",
      paramLabel = "PORT",
      description =
          "Monitoring port, which serves the status page, /metrics, /livez, /readyz and /version."
              + " Default: none.")
  @Nullable Integer httpPort;

  @Option(
      names = "--http-listen",
      paramLabel = "ADDRESS",
      description = "Listen address of the monitoring port. Default: 127.0.0.1.")
  String httpListen = Addresses.LOOPBACK;

  @Option(
      names = "--http-advertise",
      paramLabel = "HOST[:PORT]",
      description =
          "Address in links to this node's status page, if browsers reach it through a port"
              + " mapping. Default: the address of the monitoring port.")
  @Nullable String httpAdvertise;

  @Option(
      names = "--http-host",
      paramLabel = "NAMES",
      split = ",",
      description =
          "Host names that the monitoring port and /metrics on --port accept, besides IP"
              + " addresses, localhost and the name in --advertise.")
  List<String> httpHosts = new ArrayList<>();

  @Option(
      names = "--http-tls",
      paramLabel = "yes|no",
      description =
          "Use TLS on the monitoring port. The status page then requires a client certificate."
              + " Default: no.")
  String httpTls = "no";

  @Option(
      names = "--upgrade-delay-seconds",
      paramLabel = "S",
      description =
          "Rollback window: switch to a new data format once all members have run the new version"
              + " for this long. Default: 600.")
  int upgradeDelaySeconds = ServerConfig.DEFAULT_UPGRADE_DELAY_SECONDS;

  @Option(
      names = "--max-sessions",
      paramLabel = "N",
      description =
          "Number of client sessions to keep. Fixed when the cluster forms. Default: 10000.")
  @Nullable Integer maxSessions;

  @Option(
      names = "--session-window",
      paramLabel = "N",
      description =
          "Number of responses to keep per session. Fixed when the cluster forms. Default: 128.")
  @Nullable Integer sessionWindow;

  @Option(
      names = "--max-stored-answer-bytes",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description = "Total size of those responses. Fixed when the cluster forms. Default: 64MiB.")
  @Nullable Long maxStoredAnswerBytes;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help and exit.")
  boolean help;

  @Option(
      names = {"-V", "--version"},
      versionHelp = true,
      description = "Show the version and exit.")
  boolean version;
}
