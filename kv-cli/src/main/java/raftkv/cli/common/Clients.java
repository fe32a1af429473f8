package raftkv.cli.common;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;

/** The clients of a call, or of all calls of a shell. One is made for each configuration. */
public final class Clients implements AutoCloseable {
  private final Map<Key, KvClient> clients = new HashMap<>();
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

  public KvClient get(
      ClientConfig config,
      boolean discovers,
      @Nullable String serverName,
      @Nullable User user,
      Terminal terminal) {
    return clients.computeIfAbsent(
        new Key(config, discovers, serverName, user),
        key -> {
          KvClient.Builder builder = KvClient.builder(config).discovery(discovers);
          if (serverName != null) {
            builder.tlsServerName(serverName);
          }
          if (user != null) {
            builder.credentials(user.name, passwordOf(user, terminal));
          }
          return builder.connect();
        });
  }

  /** Returns the user's password source. Only the first call can prompt. */
  Supplier<String> passwordOf(User user, Terminal terminal) {
    return passwords.computeIfAbsent(
        user, key -> new Passwords(terminal).forLogin(user.name, user.passwordFile));
  }

  @Override
  public void close() {
    clients.values().forEach(KvClient::close);
  }
}
