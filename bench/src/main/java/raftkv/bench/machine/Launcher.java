package raftkv.bench.machine;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Starts a node, an etcd member or another server, for end-to-end tests. */
public final class Launcher {
  private final ProcessBuilder builder;

  /** Launches any command. */
  public Launcher(List<String> command) {
    builder = new ProcessBuilder(new ArrayList<>(command));
  }

  /** Launches a node with the given {@code kv-server} script. */
  public static Launcher node(Path program, int id, int port, Path data) {
    return new Launcher(List.of(program.toString()))
        .with("--id", "" + id, "--port", "" + port, "--data-dir", data.toString());
  }

  /**
   * Launches a founder of an etcd cluster. Addresses are {@code host:port}.
   *
   * @param peers the peer addresses of all founders, beginning with that of member 1
   */
  public static Launcher etcd(Path program, int id, String client, List<String> peers, Path data) {
    StringJoiner founders = new StringJoiner(",");
    for (int member = 1; member <= peers.size(); member++) {
      founders.add("node" + member + "=http://" + peers.get(member - 1));
    }
    return new Launcher(List.of(program.toString()))
        .with("--name=node" + id, "--data-dir=" + data, "--initial-cluster=" + founders)
        .with("--listen-client-urls=http://" + client, "--advertise-client-urls=http://" + client)
        .with("--listen-peer-urls=http://" + peers.get(id - 1))
        .with("--initial-advertise-peer-urls=http://" + peers.get(id - 1));
  }

  /** Appends options. */
  public Launcher with(String... options) {
    return with(List.of(options));
  }

  /** Appends options. */
  public Launcher with(List<String> options) {
    builder.command().addAll(options);
    return this;
  }

  /** Runs the command through another one, such as {@code ip netns exec}. */
  public Launcher through(String... wrapper) {
    builder.command().addAll(0, List.of(wrapper));
    return this;
  }

  /** Sets environment variables. */
  public Launcher environment(Map<String, String> variables) {
    builder.environment().putAll(variables);
    return this;
  }

  /** Removes the variables whose names start with the prefix. */
  public Launcher withoutVariables(String prefix) {
    builder.environment().keySet().removeIf(name -> name.startsWith(prefix));
    return this;
  }

  /** Sets the working directory. */
  public Launcher in(Path directory) {
    builder.directory(directory.toFile());
    return this;
  }

  /** The command line. */
  public List<String> command() {
    return List.copyOf(builder.command());
  }

  /** Starts the process and returns at once. Its output is appended to the file. */
  public Process start(Path output) throws IOException {
    return builder
        .redirectErrorStream(true)
        .redirectInput(ProcessBuilder.Redirect.DISCARD.file())
        .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
        .start();
  }
}
