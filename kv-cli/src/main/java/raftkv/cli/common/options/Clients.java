package raftkv.cli.common.options;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.output.Terminal;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;

/** The clients of a call, or of all calls of a shell. One is made for each configuration. */
public final class Clients implements AutoCloseable {
  /** Not a map, because the first hashCode or equals of a record takes 30 ms to link. */
  private final List<Open> clients = new ArrayList<>();

  private final Map<User, Supplier<String>> passwords = new HashMap<>();

  private final List<String> defaultEndpoints;

  public Clients() {
    this(List.of("localhost:9001", "localhost:9002", "localhost:9003"));
  }

  public Clients(List<String> defaultEndpoints) {
    this.defaultEndpoints = defaultEndpoints;
  }

  /** The endpoints of a call that names none. */
  List<String> defaultEndpoints() {
    return defaultEndpoints;
  }

  /** Who logs in. Without a file, the password comes from a variable or a prompt. */
  record User(String name, @Nullable Path passwordFile) {}

  private record Key(
      ClientConfig config, boolean discovers, @Nullable String serverName, @Nullable User user) {}

  private record Open(Key key, KvClient client) {}

  public KvClient get(
      ClientConfig config,
      boolean discovers,
      @Nullable String serverName,
      @Nullable User user,
      Terminal terminal) {
    Key key = new Key(config, discovers, serverName, user);
    for (Open open : clients) {
      if (open.key.equals(key)) {
        return open.client;
      }
    }
    KvClient.Builder builder = KvClient.builder(config).discovery(discovers);
    if (serverName != null) {
      builder.tlsServerName(serverName);
    }
    if (user != null) {
      builder.credentials(user.name, passwordOf(user, terminal));
    }
    KvClient client = builder.connect();
    clients.add(new Open(key, client));
    return client;
  }

  /** Returns the user's password source. Only the first call can prompt. */
  Supplier<String> passwordOf(User user, Terminal terminal) {
    return passwords.computeIfAbsent(
        user, key -> new Passwords(terminal).forLogin(user.name, user.passwordFile));
  }

  @Override
  public void close() {
    clients.forEach(open -> open.client.close());
  }
}
