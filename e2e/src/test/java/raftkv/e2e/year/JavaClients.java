package raftkv.e2e.year;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch.Listener;
import io.etcd.jetcd.options.WatchOption;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import raftkv.client.ClientConfig;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.TlsConfig;
import raftkv.client.Watch;
import raftkv.client.WatchOptions;

/**
 * The {@link Applications} with {@code kv-client} and jetcd, in a process of their own so that
 * their clocks can move. The arguments are the endpoints, the CA's file and the first revision.
 */
public final class JavaClients {
  private static final long PATIENCE_SECONDS = 10;
  private static final long PAUSE_MILLIS = 200;

  private final List<String> endpoints;
  private final Path ca;
  private final long revision;

  private JavaClients(String[] args) {
    endpoints = List.of(args[0].split(","));
    ca = Path.of(args[1]);
    revision = Long.parseLong(args[2]);
  }

  public static void main(String[] args) throws Exception {
    JavaClients clients = new JavaClients(args);
    clients.startKvClient();
    clients.runJetcd();
  }

  /** It retries by itself, so any exception ends its thread, and fails the run. */
  private void startKvClient() {
    KvClient busy = connect();
    follow(
        busy,
        Applications.TICK,
        value -> {
          busy.put("year/kv-client", value);
          System.out.println("kv-client wrote " + value);
        });
    KvClient quiet = connect();
    KvClient idle = connect();
    idle.put("year/idle", "first");
    follow(
        quiet,
        Applications.QUIET,
        value -> {
          idle.put("year/idle", value);
          System.out.println("kv-client saw " + value);
        });
  }

  private KvClient connect() {
    ClientConfig config =
        ClientConfig.of(endpoints).withTls(TlsConfig.of(ca)).withTimeout(Deployment.PATIENCE);
    return KvClient.builder(config).credentials(Deployment.USER, Deployment.PASSWORD).connect();
  }

  private void follow(KvClient client, String key, Consumer<String> values) {
    Runnable loop =
        () -> {
          try (Watch watch = client.watch(KeyRange.key(key), WatchOptions.from(revision))) {
            while (true) {
              watch.next().events().forEach(event -> values.accept(event.entry().value().toText()));
            }
          } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
          }
        };
    new Thread(loop, key).start();
  }

  private void runJetcd() throws SSLException, InterruptedException {
    Client busy = connectJetcd();
    BlockingQueue<String> ticks = new LinkedBlockingQueue<>();
    follow(busy, Applications.TICK, ticks::add);
    follow(connectJetcd(), Applications.QUIET, value -> System.out.println("jetcd saw " + value));
    while (true) {
      String value = ticks.take();
      retry(() ->
          busy.getKVClient()
              .put(bytes("year/jetcd"), bytes(value))
              .get(PATIENCE_SECONDS, TimeUnit.SECONDS));
      System.out.println("jetcd wrote " + value);
    }
  }

  private Client connectJetcd() throws SSLException {
    return Client.builder()
        .endpoints(endpoints.stream().map("https://"::concat).toArray(String[]::new))
        .authority("localhost")
        .sslContext(context -> context.trustManager(ca.toFile()))
        .user(bytes(Deployment.USER))
        .password(bytes(Deployment.PASSWORD))
        .build();
  }

  private void follow(Client client, String key, Consumer<String> values) {
    Listener listener =
        io.etcd.jetcd.Watch.listener(
            response ->
                response
                    .getEvents()
                    .forEach(
                        event -> values.accept(event.getKeyValue().getValue().toString(UTF_8))),
            (Throwable error) -> System.out.println("jetcd's watch of " + key + ": " + error));
    WatchOption from = WatchOption.builder().withRevision(revision).build();
    client.getWatchClient().watch(bytes(key), from, listener);
  }

  private static void retry(Callable<?> call) throws InterruptedException {
    while (true) {
      try {
        call.call();
        return;
      } catch (Exception failed) {
        System.out.println("jetcd's put: " + failed);
        Thread.sleep(PAUSE_MILLIS);
      }
    }
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
