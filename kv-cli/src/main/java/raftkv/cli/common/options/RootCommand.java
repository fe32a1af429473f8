package raftkv.cli.common.options;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import raftkv.address.NodeAddress;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Pages;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Format;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Progress;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.common.output.Terminal;
import raftkv.client.CallStyle;
import raftkv.client.ClientConfig;
import raftkv.client.ClusterCalls;
import raftkv.client.Keys;
import raftkv.client.KvClient;

/** The root command: it has the options that all commands share, and creates the client. */
@Command(
    name = "kv-cli",
    description = "The command-line client for raft-kv.",
    customSynopsis = "kv-cli [options] COMMAND [ARGUMENT...]",
    optionListHeading = "%nOptions, before or after the command:%n",
    versionProvider = Version.class,
    footer = {
      "",
      "Exit codes: 0 success; 1 key not found or condition not met; 2 usage error; 3"
          + " unavailable, not applied; 4 outcome unknown; 5 rejected.",
    })
public final class RootCommand implements Callable<Integer> {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  /** The first handshake of a process loads hundreds of classes, and a login runs bcrypt. */
  private static final Duration FIRST_HANDSHAKE = Duration.ofSeconds(2);

  private static final int MAX_PORT = 65_535;

  private static final List<String> CONNECTION_OPTIONS =
      List.of(
          "--endpoints",
          "--port",
          "--tls-ca",
          "--tls-cert",
          "--tls-key",
          "--tls-server-name",
          "--user",
          "--password-file");

  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "HOST:PORT",
      scope = ScopeType.INHERIT,
      description =
          "Comma-separated node addresses. Default: KV_ENDPOINTS, else localhost:9001 to"
              + " 9003.")
  private @Nullable List<String> endpoints;

  @Option(
      names = "--port",
      paramLabel = "N",
      scope = ScopeType.INHERIT,
      description = "Use only localhost:N, leader or not.")
  private @Nullable Integer port;

  @Option(
      names = "--discover",
      scope = ScopeType.INHERIT,
      description =
          "Also use the other members, at their advertised addresses. Default: KV_DISCOVER.")
  private boolean discover;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      scope = ScopeType.INHERIT,
      description = "text, json or raw (exact values, no newline). Default: KV_OUTPUT, else text.")
  private @Nullable Format format;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      scope = ScopeType.INHERIT,
      converter = DurationText.Timeout.class,
      description =
          "Timeout for the command, or for each entry of a file: 5s, 500ms, 1m. Default:"
              + " KV_TIMEOUT, else 5s unless the command's help says otherwise.")
  private @Nullable Duration timeout;

  @Option(
      names = "--escape-keys",
      scope = ScopeType.INHERIT,
      description =
          "Read and print keys with the escapes of 'export', such as \\xff for a byte that is not"
              + " UTF-8. Default: KV_ESCAPE_KEYS.")
  private boolean escapeKeys;

  @Mixin AccessOptions access = new AccessOptions();

  @Option(
      names = {"-v", "--verbose"},
      scope = ScopeType.INHERIT,
      description = "Log each attempt and its node to stderr.")
  private boolean verbose;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show help and exit.")
  @SuppressWarnings("UnusedVariable") // read by picocli
  private boolean help;

  @Option(names = "--version", versionHelp = true, description = "Show the version and exit.")
  @SuppressWarnings("UnusedVariable") // read by picocli
  private boolean version;

  @CommandLine.Spec private CommandLine.Model.@Nullable CommandSpec spec;

  private final Terminal terminal;
  private final Terminal plain;
  private final Clients clients;
  private @Nullable KvClient client;

  /**
   * Creates the command before its options are parsed.
   *
   * @param plain the terminal without escapes, for the progress bar
   */
  public RootCommand(Terminal terminal, Terminal plain, Clients clients) {
    this.terminal = terminal;
    this.plain = plain;
    this.clients = clients;
  }

  /**
   * Returns the terminal for a command that this one runs. Its environment passes the options on.
   *
   * @param in its stdin
   */
  public Terminal nestedTerminal(InputStream in) {
    Map<String, String> environment = new HashMap<>(terminal.environment());
    if (!usesDefaultEndpoints()) {
      environment.put("KV_ENDPOINTS", String.join(",", chosenEndpoints()));
    }
    environment.put("KV_OUTPUT", format().name());
    environment.put("KV_DISCOVER", Boolean.toString(discover));
    environment.put("KV_ESCAPE_KEYS", Boolean.toString(escapeKeys));
    if (timeout != null) {
      environment.put("KV_TIMEOUT", timeout.toMillis() + "ms");
    }
    access.export(environment);
    environment.putAll(connectionOptions());
    return new Terminal(plain.out(), plain.err(), in, environment, terminal.outIsPipe());
  }

  /**
   * Returns the options for the cluster and the user that were typed, by their names. Endpoints
   * from the environment count too, since a command may be pasted into another terminal. A shell
   * passes its own on to its commands under the same names, as if they were variables.
   */
  Map<String, String> connectionOptions() {
    Map<String, String> options = new LinkedHashMap<>();
    boolean hasOwnAddress = typed("--endpoints") != null || typed("--port") != null;
    for (String name : CONNECTION_OPTIONS) {
      String value = typed(name);
      boolean isAddress = name.equals("--endpoints") || name.equals("--port");
      if (value == null && !(isAddress && hasOwnAddress)) {
        value = terminal.environment().get(name);
      }
      if (value != null) {
        options.put(name, value);
      }
    }
    if (endpoints != null && !options.containsKey("--port")) {
      options.putIfAbsent("--endpoints", String.join(",", endpoints));
    }
    return options;
  }

  /** Returns the value of an option before or after the command, or null if it was not typed. */
  private @Nullable String typed(String name) {
    CommandLine.ParseResult parsed = Objects.requireNonNull(spec).commandLine().getParseResult();
    String value = null;
    for (; parsed != null; parsed = parsed.subcommand()) {
      CommandLine.Model.OptionSpec option = parsed.matchedOption(name);
      value = option == null ? value : String.join(",", option.originalStringValues());
    }
    return value;
  }

  public Clients clients() {
    return clients;
  }

  public Terminal terminal() {
    return terminal;
  }

  /**
   * Reads missing options from the environment. Runs before anything is sent, because a variable
   * can be invalid.
   */
  public void readEnvironment() {
    format = format == null ? Format.ofVariable(variable("KV_OUTPUT")) : format;
    timeout = timeout == null ? timeoutOf(variable("KV_TIMEOUT")) : timeout;
    access.read(terminal.environment());
    discover |= port == null && isTrue("KV_DISCOVER");
    escapeKeys |= isTrue("KV_ESCAPE_KEYS");
    if (endpoints == null && port == null && !variable("KV_ENDPOINTS").isEmpty()) {
      endpoints = List.of(variable("KV_ENDPOINTS"));
      try {
        configOf(endpoints);
        if (!access.usesTls()) {
          NodeAddress.checkPlaintext(endpoints);
        }
      } catch (UsageError | IllegalArgumentException wrong) {
        throw new UsageError("KV_ENDPOINTS: " + wrong.getMessage());
      }
    }
  }

  private boolean isTrue(String name) {
    return switch (variable(name).toLowerCase(Locale.ROOT)) {
      case "true", "1" -> true;
      case "false", "0", "" -> false;
      default -> throw new UsageError(name + ": use true or false, not '" + variable(name) + "'");
    };
  }

  public Format format() {
    return format == null ? Format.TEXT : format;
  }

  /** Returns a variable without surrounding spaces, or an empty string if it is not set. */
  private String variable(String name) {
    return terminal.environment().getOrDefault(name, "").strip();
  }

  /** Creates a progress bar. It is shown only if stderr is a terminal and has no other output. */
  public Progress progress(long total) {
    boolean shown = !verbose && terminal.isErrTerminal();
    return new Progress(plain.err(), shown, total, System.nanoTime());
  }

  public boolean escapesKeys() {
    return escapeKeys;
  }

  /** Returns the key, prefix or bound that an argument names, decoded if --escape-keys is set. */
  public String key(String argument) {
    if (!escapeKeys) {
      return argument;
    }
    byte[] typed = argument.getBytes(StandardCharsets.UTF_8);
    try {
      return Keys.of(Escapes.undone(typed, 0, typed.length));
    } catch (UsageError invalid) {
      throw new UsageError(
          "invalid escape in '"
              + argument
              + "': use \\t \\n \\r \\s \\xHH or \\\\, or omit --escape-keys");
    }
  }

  public boolean discovers() {
    return discover;
  }

  public boolean usesDefaultEndpoints() {
    return endpoints == null && port == null;
  }

  /** Returns " on " and the endpoints, to end a summary of changes; empty for the default ones. */
  public String onCluster() {
    return usesDefaultEndpoints() ? "" : " on " + String.join(",", chosenEndpoints());
  }

  public boolean isPinned() {
    return port != null;
  }

  /** Returns the given timeout, or the other one if there is none, which TLS or a login extends. */
  public Duration timeoutOr(Duration other) {
    Duration ofCommand =
        access.usesTls() || access.user() != null ? other.plus(FIRST_HANDSHAKE) : other;
    return timeout == null ? ofCommand : timeout;
  }

  /** Returns the time for a side question: the usual one, or a quarter of a longer timeout. */
  public Duration probeTimeout(Duration usual) {
    return Collections.max(List.of(usual, timeout == null ? usual : timeout.dividedBy(4)));
  }

  private static @Nullable Duration timeoutOf(String variable) {
    try {
      return variable.isEmpty() ? null : new DurationText.Timeout().convert(variable);
    } catch (CommandLine.TypeConversionException wrong) {
      throw new UsageError("KV_TIMEOUT: " + wrong.getMessage());
    }
  }

  /** Returns the client, which is created at the first use. */
  public KvClient client() {
    return client(DEFAULT_TIMEOUT, CallStyle.UNARY);
  }

  public KvClient client(Duration defaultTimeout, CallStyle style) {
    if (client == null) {
      client = connect(chosenEndpoints(), defaultTimeout, style, discover);
    }
    return client;
  }

  /**
   * Returns the source of one list's pages. A --timeout applies to all of them together, from now
   * on; the default timeout applies to each.
   */
  public Pages.Source pageSource() {
    RemainingTime time = new RemainingTime(timeoutOr(DEFAULT_TIMEOUT));
    return (page, mode) -> {
      Duration limit = timeout == null ? DEFAULT_TIMEOUT : time.rest();
      return client().async().list(page, mode, limit);
    };
  }

  /**
   * Returns the calls for commands that address each node, or the leader itself. With --discover,
   * their endpoints include the members that are reachable now. Default endpoints that a smaller
   * cluster does not use are left out.
   */
  public ClusterCalls cluster() {
    return cluster(Duration.ZERO);
  }

  private ClusterCalls cluster(Duration patience) {
    ClusterCalls cluster = client().cluster();
    if (discover) {
      cluster = clusterAt(cluster.allEndpoints(patience).join());
    }
    if (!usesDefaultEndpoints()) {
      return cluster;
    }
    Duration probe = timeoutOr(DEFAULT_TIMEOUT).dividedBy(4);
    List<String> used = ClusterView.endpointsInUse(cluster, probe);
    return used.equals(cluster.endpoints()) ? cluster : clusterAt(used);
  }

  /** The same, for a command that fails without a node. Discovery gets half of a given timeout. */
  public ClusterCalls everyNode() {
    return cluster(timeout == null ? Duration.ZERO : timeout.dividedBy(2));
  }

  /** The same, with discovery unless --port names one node. */
  public ClusterCalls allMembers() {
    discover |= port == null;
    return everyNode();
  }

  private ClusterCalls clusterAt(List<String> nodes) {
    return connect(nodes, DEFAULT_TIMEOUT, CallStyle.UNARY, false).cluster();
  }

  private KvClient connect(
      List<String> nodes, Duration defaultTimeout, CallStyle style, boolean discovers) {
    ClientConfig config =
        configOf(nodes).withTimeout(timeoutOr(defaultTimeout)).withAsyncStyle(style);
    try {
      config = access.secure(verbose ? config.withTrace(this::trace) : config);
      return clients.get(config, discovers, access.tlsServerName(), access.user(), terminal);
    } catch (IllegalArgumentException unusable) {
      throw new UsageError(String.valueOf(unusable.getMessage()));
    }
  }

  public ResultPrinter printer() {
    return new ResultPrinter(terminal, format(), escapeKeys);
  }

  /** Prints the result on stdout, in the chosen format. An empty text prints no line. */
  public void print(String text, Json json) {
    ResultPrinter printer = printer();
    if (printer.isJson() || !text.isEmpty()) {
      printer.print(text, json);
    }
  }

  /** Returns a password to be set: from the file if there is one, a variable, or a prompt. */
  public String newPassword(String user, @Nullable Path file) {
    return new Passwords(terminal).forChange(user, file);
  }

  /** Returns the name of the user, or an empty string if there is none. */
  public String userName() {
    return access.userName();
  }

  /** Gets the password now, so that no prompt interrupts a line of the shell. */
  public void preparePassword() {
    Clients.User user = access.user();
    if (user != null) {
      var _ = clients.passwordOf(user, terminal);
    }
  }

  /** Prints progress or a warning on stderr. */
  public void note(String sentence) {
    printer().note(sentence);
  }

  private static ClientConfig configOf(List<String> endpoints) {
    try {
      return ClientConfig.of(endpoints);
    } catch (IllegalArgumentException mistake) {
      throw new UsageError(String.valueOf(mistake.getMessage()));
    }
  }

  private void trace(String line) {
    terminal.message("kv-cli: " + line);
    terminal.err().flush();
  }

  /** Returns the endpoints, or none if TLS is used. */
  public List<String> plaintextEndpoints() {
    return access.usesTls() ? List.of() : chosenEndpoints();
  }

  private List<String> chosenEndpoints() {
    Integer alone = port;
    List<String> given = endpoints;
    if (usesDefaultEndpoints() && terminal.environment().containsKey("KV_ENDPOINTS")) {
      throw new UsageError("KV_ENDPOINTS is empty: set it, or unset it to use localhost");
    }
    if (alone != null) {
      if (given != null) {
        throw new UsageError("--port cannot be combined with --endpoints");
      }
      if (discover) {
        throw new UsageError("--port cannot be combined with --discover");
      }
      if (alone < 1 || alone > MAX_PORT) {
        throw new UsageError("--port " + alone + " is not between 1 and " + MAX_PORT);
      }
      return List.of("localhost:" + alone);
    }
    if (given != null) {
      return given;
    }
    return clients.defaultEndpoints();
  }

  /** Runs if no command was given. */
  @Override
  public Integer call() {
    throw new CommandLine.ParameterException(
        Objects.requireNonNull(spec).commandLine(), "missing command");
  }
}
