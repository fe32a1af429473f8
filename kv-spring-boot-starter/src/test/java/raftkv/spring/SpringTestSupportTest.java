package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import raftkv.client.KvClient;
import raftkv.spring.test.AutoConfigureKvCluster;
import raftkv.testing.KvCluster;

/**
 * Loads the contexts of the static classes below, as Spring's extension does for a user's tests.
 */
final class SpringTestSupportTest {
  private static final List<KvCluster> STARTED = new CopyOnWriteArrayList<>();

  /** Each of these settings fails the start if it is used. */
  @SpringBootTest(
      classes = Applications.Empty.class,
      properties = {
        "spring.config.import=raftkv:config/app/",
        "raftkv.endpoints=not an address",
        "raftkv.tls.ca=/missing/ca.crt",
        "raftkv.username=without-password",
        "raftkv.timeout=60s"
      })
  @AutoConfigureKvCluster(keys = "config/app/greeting=a=b")
  abstract static class Base {}

  abstract static class First extends Base {}

  abstract static class Second extends Base {}

  @ContextConfiguration(initializers = Failing.class)
  abstract static class Broken extends Base {}

  static final class Failing
      implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
      STARTED.add(context.getBeanFactory().getBean(KvCluster.class));
      throw new IllegalStateException("planted");
    }
  }

  private static TestContext testContext(Class<?> tests) {
    return new TestContextManager(tests).getTestContext();
  }

  @Test
  void theClusterReplacesTheConfiguredOneAndLivesAsLongAsTheCachedContext() {
    ApplicationContext context = testContext(First.class).getApplicationContext();
    KvCluster cluster = context.getBean(KvCluster.class);
    assertThat(context.getEnvironment().getProperty("greeting")).isEqualTo("a=b");

    TestContext second = testContext(Second.class);
    assertThat(second.getApplicationContext()).isSameAs(context);
    context.getBean(KvClient.class).put("a", "1");
    assertThat(cluster.client().get("a").found()).isTrue();

    second.markApplicationContextDirty(HierarchyMode.CURRENT_LEVEL);
    assertThat(cluster.isRunning(1)).isFalse();
  }

  @Test
  void aContextThatFailsEarlyLeavesNoNodeRunning() {
    assertThatThrownBy(() -> testContext(Broken.class).getApplicationContext())
        .hasRootCauseMessage("planted");
    assertThat(STARTED).singleElement().matches(cluster -> !cluster.isRunning(1));
  }
}
