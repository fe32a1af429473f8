package raftkv.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import raftkv.client.ClientConfig;
import raftkv.client.ClusterCalls;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;

/** What a cluster with TLS lets its callers do while it accepts only deletes. */
public final class Rights {

  private Rights() {}

  /**
   * Fails unless certificates decide first, and the refusal of writes holds however they travel.
   *
   * @param reason of that refusal
   */
  public static void assertTheyHold(Cluster cluster, Certificates certificates, String reason) {
    ClientConfig config = cluster.config(cluster.endpoints()).withTimeout(PATIENCE);
    try (KvClient client = KvClient.connect(config.withTls(certificates.client("client-web")));
        KvClient operator =
            KvClient.connect(config.withTls(certificates.client("operator-alice")));
        KvClient stranger =
            KvClient.connect(
                ClientConfig.of(cluster.endpoints()).withTimeout(Duration.ofSeconds(1)))) {
      assertThat(operatorCalls(client.cluster()))
          .allSatisfy(call -> assertThat(reasonOf(call)).isEqualTo("NOT_PERMITTED"));
      assertThat(reasonOf(operator.cluster().diagnose(0, PATIENCE))).isEmpty();
      assertThat(catchThrowableOfType(KvException.class, () -> stranger.get("k"))).isNotNull();

      assertThat(reasonOf(client.async().put("more", KvValue.of("v")))).isEqualTo(reason);
      Txn put = Txn.of(TxnOperation.put("more", "v"));
      assertThat(catchThrowableOfType(KvException.class, () -> client.txn(put)).reason())
          .isEqualTo(reason);
      client.txn(Txn.of(TxnOperation.delete("absent")));
    }
  }

  private static List<CompletableFuture<?>> operatorCalls(ClusterCalls calls) {
    return List.of(
        calls.diagnose(0, PATIENCE),
        calls.snapshot(0, PATIENCE),
        calls.backup(0, PATIENCE, message -> {}),
        calls.transferLeadership(0),
        calls.finishUpgrade());
  }

  /** Why the call was refused; empty if it was not. */
  private static String reasonOf(CompletableFuture<?> call) {
    try {
      call.join();
      return "";
    } catch (CompletionException failed) {
      return failed.getCause() instanceof KvException refused
          ? refused.reason()
          : failed.toString();
    }
  }
}
