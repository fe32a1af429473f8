package raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import raftkv.client.KvClient;

/** Runs the static classes below as a user's tests, and inspects what they leave behind. */
@Timeout(180)
final class KvClusterExtensionTest {
  private static final String PARALLEL = "junit.jupiter.execution.parallel.";
  private static final List<KvCluster> USED = new CopyOnWriteArrayList<>();

  @BeforeEach
  void forget() {
    USED.clear();
  }

  @Test
  void staticFieldSharesOneClusterWithNestedClasses() {
    assertThat(run(PerClass.class).getFailures()).isEmpty();

    assertThat(USED).hasSize(4).containsOnly(USED.get(0)).noneMatch(used -> used.isRunning(1));
  }

  static final class PerClass {
    @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension();

    @RepeatedTest(2)
    void test(KvCluster cluster, KvClient client) {
      assertThat(client).isSameAs(KV.client());
      USED.add(cluster);
    }

    @Nested
    final class First {
      @Test
      void test() {
        USED.add(KV.cluster());
      }
    }

    @Nested
    final class Second {
      @Test
      void test() {
        USED.add(KV.cluster());
      }
    }
  }

  /** Spring's extension is registered first, and so closes its application last. */
  @Test
  void sharedClusterOutlivesTheCleanupOfOtherExtensions() {
    assertThat(run(WithApplication.class).getFailures()).isEmpty();

    assertThat(USED).hasSize(1).noneMatch(used -> used.isRunning(1));
  }

  static final class Application implements AfterAllCallback {
    @Override
    public void afterAll(ExtensionContext context) {
      assertThat(USED.get(0).isRunning(1)).isTrue();
    }
  }

  @ExtendWith(Application.class)
  static final class WithApplication {
    @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension();

    @Test
    void test() {
      USED.add(KV.cluster());
    }
  }

  @Test
  void instanceFieldGivesEachTestANewCluster() {
    assertThat(run(PerTest.class).getFailures()).isEmpty();

    assertThat(USED).hasSize(2).doesNotHaveDuplicates().noneMatch(used -> used.isRunning(1));
  }

  static final class PerTest {
    @RegisterExtension final KvClusterExtension kv = new KvClusterExtension();

    @RepeatedTest(2)
    void test() {
      USED.add(kv.cluster());
    }
  }

  @Test
  void failureOfANodeFailsTheTestThatRan() {
    assertThat(run(Failing.class).getFailures())
        .singleElement()
        .satisfies(failure -> {
          assertThat(failure.getTestIdentifier().isTest()).isTrue();
          assertThat(failure.getException()).hasRootCauseMessage("planted");
        });
  }

  @ExtendWith(KvClusterExtension.class)
  static final class Failing {
    @Test
    void test(KvCluster cluster) {
      assertThat(KvClusterTest.breakNode(cluster)).isNotNull();
    }
  }

  @Test
  void disabledTestsLeaveNoNodeRunning() {
    assertThat(run(DisabledClass.class).getContainersSkippedCount()).isOne();
    assertThat(run(DisabledMethod.class).getTestsSkippedCount()).isOne();

    assertThat(USED).isNotEmpty().noneMatch(used -> used.isRunning(1));
  }

  @Disabled("run by the outer test")
  static final class DisabledClass {
    @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension();

    static {
      USED.add(KV.cluster());
    }

    @Test
    void test() {}
  }

  static final class DisabledMethod {
    @RegisterExtension final KvClusterExtension kv = new KvClusterExtension();

    DisabledMethod() {
      USED.add(kv.cluster());
    }

    @Test
    @Disabled("run by the outer test")
    void test() {}
  }

  @Test
  void concurrentRepetitionsGetTheirOwnClusters() {
    assertThat(run(Concurrent.class).getFailures()).isEmpty();

    assertThat(USED).hasSize(2).doesNotHaveDuplicates().noneMatch(used -> used.isRunning(1));
  }

  static final class Concurrent {
    private static final CyclicBarrier BOTH_RUN = new CyclicBarrier(2);

    @RepeatedTest(2)
    @Execution(ExecutionMode.CONCURRENT)
    @ExtendWith(KvClusterExtension.class)
    void test(KvCluster cluster) throws Exception {
      USED.add(cluster);
      BOTH_RUN.await(1, TimeUnit.MINUTES);
    }
  }

  private static TestExecutionSummary run(Class<?> tests) {
    SummaryGeneratingListener summary = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(tests))
                .configurationParameter(PARALLEL + "enabled", "" + (tests == Concurrent.class))
                .configurationParameter(PARALLEL + "config.strategy", "fixed")
                .configurationParameter(PARALLEL + "config.fixed.parallelism", "4")
                .build(),
            summary);
    return summary.getSummary();
  }
}
