package raftkv.cli;

import java.util.HashMap;
import java.util.Map;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;

/** The clients of a call, or of all calls of a shell. One is made for each configuration. */
final class Clients implements AutoCloseable {
  private final Map<Key, KvClient> clients = new HashMap<>();

  private record Key(ClientConfig config, boolean discovers) {}

  KvClient get(ClientConfig config, boolean discovers) {
    return clients.computeIfAbsent(
        new Key(config, discovers),
        key -> discovers ? KvClient.connectWithDiscovery(config) : KvClient.connect(config));
  }

  @Override
  public void close() {
    clients.values().forEach(KvClient::close);
  }
}
