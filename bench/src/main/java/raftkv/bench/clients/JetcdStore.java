package raftkv.bench.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.io.File;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A client of jetcd. It reports an error whenever a stream ends, even if it resumes the stream. So
 * those errors are only logged, and a stream that stays dead shows as missed events or a lost lock.
 */
final class JetcdStore implements Store {
  private static final long CALL_TIMEOUT_SECONDS = 5;

  /** The first call also loads jetcd's classes and TLS, which takes long on a slow machine. */
  private static final long SETUP_TIMEOUT_SECONDS = 30;

  private final Client client;

  JetcdStore(String endpoints, @Nullable File certificates) throws SSLException {
    ClientBuilder builder = Client.builder().endpoints(endpoints.split(",", -1));
    if (certificates != null) {
      builder
          .authority("localhost")
          .sslContext(tls ->
              tls.trustManager(new File(certificates, "ca.crt"))
                  .keyManager(
                      new File(certificates, "tls.crt"), new File(certificates, "tls.key")));
    }
    client = builder.build();
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T await(CompletableFuture<T> response) throws Exception {
    return response.get(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public long put(String key, String value) throws Exception {
    return await(client.getKVClient().put(bytes(key), bytes(value))).getHeader().getRevision();
  }

  @Override
  public boolean exists(String key) throws Exception {
    return await(client.getKVClient().get(bytes(key))).getCount() > 0;
  }

  @Override
  public String lock(String name, Runnable onLost) throws Exception {
    var granted = client.getLeaseClient().grant(LOCK_TTL.toSeconds());
    long lease = granted.get(SETUP_TIMEOUT_SECONDS, TimeUnit.SECONDS).getID();
    client
        .getLeaseClient()
        .keepAlive(
            lease,
            Observers.<LeaseKeepAliveResponse>builder()
                .onError(error -> System.err.println(name + ": " + error))
                .onCompleted(onLost)
                .build());
    return await(client.getLockClient().lock(bytes(name), lease)).getKey().toString(UTF_8);
  }

  @Override
  public void watch(
      String key, long fromRevision, Consumer<String> onValue, Consumer<Throwable> onEnd) {
    Watch.Listener listener =
        Watch.listener(
            response ->
                response
                    .getEvents()
                    .forEach(
                        event -> onValue.accept(event.getKeyValue().getValue().toString(UTF_8))),
            error -> System.err.println(key + ": " + error));
    client
        .getWatchClient()
        .watch(bytes(key), WatchOption.builder().withRevision(fromRevision).build(), listener);
  }

  @Override
  public void close() {
    client.close();
  }
}
