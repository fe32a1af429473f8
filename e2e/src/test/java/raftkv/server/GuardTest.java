package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import raftkv.client.Compare;
import raftkv.client.Election;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.testing.KvClusterExtension;

/** A guarded write takes effect only during its own acquisition. */
class GuardTest {
  private static final LockOptions OPTIONS = LockOptions.DEFAULT.withTtl(Duration.ofMinutes(10));

  @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension();

  private final KvClient client = KV.client();

  private boolean writes(Compare guard) {
    return client.txn(Txn.when(guard).then(TxnOperation.put("report", "text"))).succeeded();
  }

  @Test
  void aLocksGuardFailsEvenIfItsKeyIsCreatedAgain() {
    try (Lock lock = client.tryLock("job", OPTIONS)) {
      assertThat(writes(lock.guard())).isTrue();

      client.delete(lock.key());
      assertThat(writes(lock.guard())).isFalse();
      client.put(lock.key(), "again");
      assertThat(writes(lock.guard())).isFalse();
    }
  }

  @Test
  void aLeadersGuardSurvivesANewValueButNotASuccessor() {
    Election first = client.tryElect("scheduler", KvValue.of("a"), OPTIONS);
    assertThat(first.proclaim(KvValue.of("b")).join()).isTrue();
    assertThat(writes(first.guard())).isTrue();

    first.close();

    try (Election second = client.tryElect("scheduler", KvValue.of("c"), OPTIONS)) {
      assertThat(writes(first.guard())).isFalse();
      assertThat(writes(second.guard())).isTrue();
    }
  }
}
