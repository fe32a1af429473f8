package raftkv.server;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options as typed; {@link OptionParser} checks and interprets them. */
@Command(
    name = "kv-server",
    sortOptions = false,
    usageHelpWidth = 90,
    usageHelpAutoWidth = false,
    headerHeading = "",
    header = "One node of a replicated key-value store.%n",
    synopsisHeading = "",
    customSynopsis = {
      "  kv-server --id 1 --port 9001                          a cluster of one",
      "  kv-server --id 1 --port 9001 --peers 9002,9003        three nodes on this machine",
      "  kv-server --id 1 --port 9001 --listen 0.0.0.0 \\",
      "      --peers 1=kv1:9001,2=kv2:9001,3=kv3:9001          three machines",
      "  kv-server --id 4 --port 9001 --listen 0.0.0.0 \\",
      "      --join kv1:9001                                   join a running cluster",
      ""
    },
    footerHeading = "%n",
    footer = {
      "Every option is an environment variable as well: --data-dir is KV_DATA_DIR. An option",
      "wins over its variable, and that over the file. 'kv-server config' with the same options",
      "shows each value and where it comes from.",
      "",
      "A new cluster forms when all its members are up; afterwards any minority may be missing.",
      "To list, add or remove members: kv-cli member --help.",
      "Talk to it with kv-cli. Stop it with SIGTERM or Ctrl-C: leadership is handed over first.",
      "",
      "Certificates for a cluster with TLS:",
      "  kv-server cert --help",
      "",
      "Health check, whether the node of a data directory serves:",
      "  kv-server health [--data-dir DIR | --config FILE]",
      "",
      "To inspect a data directory (only reads, takes no lock):",
      "  kv-server verify [--json] DIR            whether a node would start from it",
      "  kv-server wal-dump [--json] DIR          every record of its log",
      "  kv-server snapshot-dump [--json] FILE    everything in one of its snapshots",
      "",
      "To make a new cluster from a kv-cli backup or an etcd snapshot, on each member:",
      "  kv-server restore FILE --id N --members 1,2,3 --cluster WORD --data-dir DIR",
      "",
      "Exit codes: 0 ended as asked, 2 wrong options, 10 port or directory not usable,",
      "11 directory of another node or in use, 12 damaged storage, 13 newer format,",
      "14 broken invariant, 15 failed write, 16 out of memory."
    })
final class Options {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "File with options, a line each: port = 9001. Variables and options win.")
  @Nullable String config;

  @Option(
      names = "--id",
      paramLabel = "N",
      description = "Number of this node in its cluster, from 1.")
  @Nullable Integer id;

  @Option(names = "--port", paramLabel = "PORT", description = "Port for clients and peers alike.")
  @Nullable Integer port;

  @Option(
      names = "--peers",
      paramLabel = "LIST",
      split = ",",
      description =
          "The other founders: ports on this machine, whose numeric order together with --port"
              + " gives the ids, or id=host:port for each. May contain this node. Without it:"
              + " a cluster of one.")
  List<String> peers = new ArrayList<>();

  @Option(
      names = "--join",
      paramLabel = "LIST",
      split = ",",
      description =
          "Join a running cluster through any of these members, each host:port or a port on this"
              + " machine. With --peers too, only the nodes listed there may form a new cluster.")
  List<String> join = new ArrayList<>();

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
      description = "Directory of the data. Default: data/node<id>.")
  @Nullable Path dataDirectory;

  @Option(
      names = "--listen",
      paramLabel = "ADDRESS",
      description =
          "Address to listen on. Default: 127.0.0.1. Without TLS, everybody there may do all.")
  String listen = Addresses.LOOPBACK;

  @Option(
      names = "--advertise",
      paramLabel = "HOST[:PORT]",
      description =
          "Where clients and other members reach this node. Default: its address in --peers,"
              + " else the listen address, or the host name for 0.0.0.0.")
  @Nullable String advertise;

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      description =
          "Certificate chain of this node, from kv-server cert or your own CA. Default: no TLS.")
  @Nullable Path tlsCert;

  @Option(names = "--tls-key", paramLabel = "FILE", description = "Key of that certificate.")
  @Nullable Path tlsKey;

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      description = "Authority that everybody's certificate has to come from.")
  @Nullable Path tlsCa;

  @Option(
      names = "--tls-client-auth",
      paramLabel = "yes|no",
      description = "Whether clients need a certificate; members always do. Default: yes.")
  String tlsClientAuth = "yes";

  @Option(
      names = "--tls-optional",
      paramLabel = "yes|no",
      description =
          "Accept connections without TLS too, while a running cluster is moved to it. Default:"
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
      names = "--election-timeout-min-ms",
      paramLabel = "MS",
      description =
          "Shortest election timeout. Default: 150; grows on busy machines if neither timeout"
              + " is given.")
  @Nullable Integer electionTimeoutMinMs;

  @Option(
      names = "--election-timeout-max-ms",
      paramLabel = "MS",
      description = "Longest election timeout. Default: 300.")
  @Nullable Integer electionTimeoutMaxMs;

  @Option(
      names = "--heartbeat-ms",
      paramLabel = "MS",
      description = "Time between the heartbeats of a leader. Default: 50.")
  int heartbeatMs = ServerConfig.Times.DEFAULT.heartbeatMs();

  @Option(
      names = "--snapshot-log-bytes",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description =
          "Take a snapshot after this much log. Default: twice the last snapshot's size on disk,"
              + " at least 128 MiB.")
  @Nullable Long snapshotLogBytes;

  @Option(
      names = "--retained-log-bytes",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description =
          "Keep at least this much log before a snapshot, for members that lag. Default: 32MiB.")
  long retainedLogBytes = ServerConfig.Snapshots.DEFAULT_RETAINED_LOG_BYTES;

  @Option(
      names = "--disk-quota",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description =
          "Treat the disk as full when the data directory has this size. Default: no quota.")
  long diskQuotaBytes;

  @Option(
      names = "--http-port",
      paramLabel = "PORT",
      description =
          "Port for monitoring over HTTP: a status page, /metrics, /livez, /readyz and /version."
              + " Default: none.")
  @Nullable Integer httpPort;

  @Option(
      names = "--http-listen",
      paramLabel = "ADDRESS",
      description = "Address of that port. Default: 127.0.0.1.")
  String httpListen = Addresses.LOOPBACK;

  @Option(
      names = "--http-host",
      paramLabel = "NAMES",
      split = ",",
      description =
          "Host names accepted by that port and by /metrics on --port, besides addresses,"
              + " localhost and the name in --advertise.")
  List<String> httpHosts = new ArrayList<>();

  @Option(
      names = "--http-tls",
      paramLabel = "yes|no",
      description =
          "Whether that port uses TLS too. Its status page then needs a certificate of the"
              + " cluster. Default: no.")
  String httpTls = "no";

  @Option(
      names = "--upgrade-delay-seconds",
      paramLabel = "S",
      description =
          "After an upgrade: use new data formats when all members have run the new version for"
              + " this long. Until then the old version can come back. Default: 600.")
  int upgradeDelaySeconds = ServerConfig.DEFAULT_UPGRADE_DELAY_SECONDS;

  @Option(
      names = "--max-sessions",
      paramLabel = "N",
      description = "New cluster: number of sessions that are kept.")
  @Nullable Integer maxSessions;

  @Option(
      names = "--session-window",
      paramLabel = "N",
      description = "New cluster: number of answers kept per session.")
  @Nullable Integer sessionWindow;

  @Option(
      names = "--max-stored-answer-bytes",
      paramLabel = "BYTES",
      converter = ByteSize.class,
      description = "New cluster: size of all kept answers.")
  @Nullable Long maxStoredAnswerBytes;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this and exit.")
  boolean help;

  @Option(
      names = {"-V", "--version"},
      versionHelp = true,
      description = "Show the version and exit.")
  boolean version;
}
