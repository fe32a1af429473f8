package raftkv.e2e.cluster;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import raftkv.admin.Tools;
import raftkv.client.TlsConfig;

/** Certificates for three nodes, a client and an operator, made by {@code kv-server cert}. */
public final class Certificates {
  private final Path directory;

  private Certificates(Path directory) {
    this.directory = directory;
  }

  /** Makes them in a subdirectory. */
  public static Certificates in(Path parent) {
    Certificates made = new Certificates(parent.resolve("certs"));
    made.run("init", "--nodes", "1=localhost,2=localhost,3=localhost");
    made.run("client", "web");
    made.run("operator", "alice");
    return made;
  }

  /** Issues a certificate for a further node. */
  public void addNode(int id) {
    run("node", id + "=localhost");
  }

  /** Replaces the certificate of a holder, such as {@code node2}. */
  public void renew(String holder, int days) {
    run("renew", holder, "--days", Integer.toString(days));
  }

  private void run(String... words) {
    List<String> command = new ArrayList<>();
    command.add("cert");
    command.addAll(List.of(words));
    command.addAll(List.of("--dir", directory.toString()));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream console = new PrintStream(output, true, StandardCharsets.UTF_8);
    if (Tools.run(command.toArray(String[]::new), console, console).code() != 0) {
      throw new AssertionError(output.toString(StandardCharsets.UTF_8));
    }
  }

  /** The current programs, with the node's certificate and more options, from the next start on. */
  public void install(NodeProcess node, String... options) {
    Path own = directory.resolve("node" + node.id());
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(List.of("--tls-cert", own.resolve("tls.crt").toString()));
    all.addAll(List.of("--tls-key", own.resolve("tls.key").toString()));
    all.addAll(List.of("--tls-ca", own.resolve("ca.crt").toString()));
    node.install(null, all.toArray(new String[0]));
  }

  /** Where the files of {@code client-web} or {@code operator-alice} are. */
  public Path of(String holder) {
    return directory.resolve(holder);
  }

  /** For a client that is {@code client-web} or {@code operator-alice}. */
  public TlsConfig client(String holder) {
    return client(of(holder));
  }

  /** For a client that has the files in that directory. */
  static TlsConfig client(Path own) {
    return TlsConfig.of(own.resolve("ca.crt"), own.resolve("tls.crt"), own.resolve("tls.key"));
  }
}
