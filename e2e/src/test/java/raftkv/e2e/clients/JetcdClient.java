package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.grpc.stub.StreamObserver;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import raftkv.client.TlsConfig;
import raftkv.e2e.cluster.NodeProcess;

/** A client with jetcd. If it talks to one node, its errors name that node. */
final class JetcdClient implements EtcdClient {
  private static final long PATIENCE_SECONDS = 60;

  private final int node;
  private final Client client;
  private final long lockTtlSeconds;

  JetcdClient(NodeProcess node, long lockTtlSeconds) {
    this.lockTtlSeconds = lockTtlSeconds;
    this.node = node.id();
    this.client = connect(List.of(node.endpoint()));
  }

  /** Takes over a client that knows several nodes. */
  JetcdClient(Client client, long lockTtlSeconds) {
    this.lockTtlSeconds = lockTtlSeconds;
    this.node = 0;
    this.client = client;
  }

  static Client connect(List<String> endpoints) {
    return connect(endpoints, null);
  }

  static Client connect(List<String> endpoints, @Nullable TlsConfig tls) {
    return builder(endpoints, tls).build();
  }

  static ClientBuilder builder(List<String> endpoints, @Nullable TlsConfig tls) {
    String scheme = tls == null ? "http://" : "https://";
    ClientBuilder builder =
        Client.builder().endpoints(endpoints.stream().map(scheme::concat).toArray(String[]::new));
    return tls == null ? builder : secured(builder, tls);
  }

  private static ClientBuilder secured(ClientBuilder builder, TlsConfig tls) {
    try {
      return builder
          .authority("localhost")
          .sslContext(context ->
              context
                  .trustManager(tls.authority().toFile())
                  .keyManager(tls.certificate().toFile(), tls.key().toFile()));
    } catch (SSLException unusable) {
      throw new UncheckedIOException(unusable);
    }
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private <T> T get(CompletableFuture<T> answer) throws CallFailed {
    try {
      return answer.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new CallFailed(node, String.valueOf(e.getCause()));
    } catch (TimeoutException e) {
      throw new CallFailed(node, "no answer within " + PATIENCE_SECONDS + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CallFailed(0, "interrupted");
    }
  }

  @Override
  public void put(String key, String value) throws CallFailed {
    get(client.getKVClient().put(bytes(key), bytes(value)));
  }

  @Override
  public @Nullable Entry get(String key) throws CallFailed {
    List<KeyValue> found = get(client.getKVClient().get(bytes(key))).getKvs();
    if (found.isEmpty()) {
      return null;
    }
    KeyValue entry = found.get(0);
    return new Entry(
        entry.getValue().toString(UTF_8), entry.getCreateRevision(), entry.getModRevision());
  }

  @Override
  public boolean putIf(Condition condition, String key, String value) throws CallFailed {
    long revision = condition.revision();
    CmpTarget<?> target =
        condition.which() == Revision.CREATE
            ? CmpTarget.createRevision(revision)
            : CmpTarget.modRevision(revision);
    return get(client
            .getKVClient()
            .txn()
            .If(new Cmp(bytes(condition.key()), Cmp.Op.EQUAL, target))
            .Then(Op.put(bytes(key), bytes(value), PutOption.DEFAULT))
            .commit())
        .isSucceeded();
  }

  @Override
  public Held lock(String name) throws CallFailed {
    long lease = get(client.getLeaseClient().grant(lockTtlSeconds)).getID();
    CloseableClient renewal = client.getLeaseClient().keepAlive(lease, new Ignored());
    try {
      ByteSequence key = get(client.getLockClient().lock(bytes(name), lease)).getKey();
      return new Held() {
        @Override
        public String key() {
          return key.toString(UTF_8);
        }

        @Override
        public void release() throws CallFailed {
          renewal.close();
          JetcdClient.this.get(client.getLeaseClient().revoke(lease));
        }
      };
    } catch (CallFailed failed) {
      // The lease ends by itself.
      renewal.close();
      throw failed;
    }
  }

  /** A lease that is lost shows in the next conditional put. */
  private static final class Ignored implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse renewed) {}

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }

  @Override
  public void close() {
    client.close();
  }
}
