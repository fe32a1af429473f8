package raftkv.cli;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import raftkv.cli.common.options.Clients;
import raftkv.cli.common.output.Terminal;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.WriteOptions;
import raftkv.client.fake.BusyMachine;
import raftkv.client.fake.FakeCluster;

/**
 * A fake cluster, and calls of the command line to it. The default timeouts are too short for a
 * busy machine, so KV_TIMEOUT is set unless the test sets it. An empty value restores them.
 */
public final class CallFixture implements AutoCloseable {
  private final FakeCluster cluster = new FakeCluster();
  private byte[] stdin = new byte[0];
  private boolean defaultsToCluster;

  /** The result of a call. */
  public record Call(int code, ByteString rawOut, String err) {
    public String out() {
      return rawOut.toStringUtf8();
    }
  }

  public FakeCluster cluster() {
    return cluster;
  }

  public void stdin(byte[] bytes) {
    stdin = bytes;
  }

  /** Runs a call with KV_ENDPOINTS set to all nodes. */
  public Call call(String... args) {
    return call(Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints())), args);
  }

  /** How a suggested command begins, after a call with KV_ENDPOINTS. */
  public String kvCli() {
    return "kv-cli --endpoints " + String.join(",", cluster.endpoints());
  }

  /** Runs a call that names no endpoints. The nodes stand in for the default ones. */
  public Call callWithDefaults(String... args) {
    return callWithDefaults(Map.of(), args);
  }

  public Call callWithDefaults(Map<String, String> environment, String... args) {
    defaultsToCluster = true;
    return call(environment, args);
  }

  /** Runs a call with stderr as a terminal. */
  public Call watched(String... args) {
    String endpoints = String.join(",", cluster.endpoints());
    return call(Map.of("KV_ENDPOINTS", endpoints, "KV_STDERR_TTY", "1"), args);
  }

  /** Runs a call with stderr and stdout as terminals. */
  public Call atTerminal(String... args) {
    String endpoints = String.join(",", cluster.endpoints());
    return call(
        Map.of("KV_ENDPOINTS", endpoints, "KV_STDERR_TTY", "1", "KV_STDOUT_TTY", "1"), args);
  }

  /** Runs a call whose user can be asked. */
  public Call interactive(String... args) {
    String endpoints = String.join(",", cluster.endpoints());
    return call(Map.of("KV_ENDPOINTS", endpoints, "KV_STDERR_TTY", "1", "KV_STDIN_TTY", "1"), args);
  }

  /** Stores an entry with another client. */
  public void store(String key, KvValue value) {
    try (KvClient client = KvClient.connect(cluster.config())) {
      client.put(key, value, WriteOptions.DEFAULT);
    }
  }

  /** Creates a file to load, with the keys key1, key2 and so on. */
  public static Path entries(Path directory, int count) throws IOException {
    StringBuilder lines = new StringBuilder();
    for (int i = 1; i <= count; i++) {
      lines.append("key").append(i).append(" value ").append(i).append('\n');
    }
    Path file = directory.resolve("entries" + count);
    Files.writeString(file, lines);
    return file;
  }

  /** Runs a call with the port of one node. */
  public Call callAt(int node, String... args) {
    String[] pinned = new String[args.length + 2];
    System.arraycopy(args, 0, pinned, 0, args.length);
    pinned[args.length] = "--port";
    pinned[args.length + 1] = Integer.toString(cluster.node(node).port());
    return call(Map.of(), pinned);
  }

  /**
   * Runs a command that is meant to time out, with the shortest timeout that lets it get far enough
   * to print the text. See {@link BusyMachine#timeOutAfter}.
   */
  public Call timeOutAfter(String text, String command) {
    return BusyMachine.timeOutAfter(
        result -> result.out().contains(text) || result.err().contains(text),
        timeout -> call((command + " --timeout " + timeout.toMillis() + "ms").split(" ")));
  }

  /** The same, with the port of one node. */
  public Call timeOutAfter(String text, int node, String command) {
    return timeOutAfter(text, command + " --port " + cluster.node(node).port());
  }

  public Call call(Map<String, String> environment, String... args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Call call = call(new PrintStream(out, true, StandardCharsets.UTF_8), false, environment, args);
    return new Call(call.code(), ByteString.copyFrom(out.toByteArray()), call.err());
  }

  /** Runs a call with the given stdout. The result does not contain the output. */
  public Call callInto(PrintStream out, String... args) {
    return call(out, false, Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints())), args);
  }

  /** Runs a call with the given stdout as a pipe. */
  public Call callIntoPipe(PrintStream out, String... args) {
    return call(out, true, Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints())), args);
  }

  public Call call(
      PrintStream out, boolean isPipe, Map<String, String> environment, String... args) {
    Map<String, String> variables = new HashMap<>(environment);
    variables.putIfAbsent("KV_TIMEOUT", BusyMachine.TIMEOUT.toSeconds() + "s");
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(
            out,
            new PrintStream(err, true, StandardCharsets.UTF_8),
            new ByteArrayInputStream(stdin),
            variables,
            () -> isPipe);
    try (Clients clients = defaultsToCluster ? new Clients(cluster.endpoints()) : new Clients()) {
      int code = new Cli(terminal).run(clients, args);
      return new Call(code, ByteString.EMPTY, err.toString(StandardCharsets.UTF_8));
    }
  }

  @Override
  public void close() {
    cluster.close();
  }
}
