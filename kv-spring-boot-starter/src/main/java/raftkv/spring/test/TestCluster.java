package raftkv.spring.test;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.event.AfterTestMethodEvent;
import raftkv.testing.KvCluster;

/** Implements {@link AutoConfigureKvCluster}. Tests with equal settings can share a context. */
record TestCluster(int nodes, List<String> keys) implements ContextCustomizer {
  private static final String NAME = "kvTestCluster";

  static final class Factory implements ContextCustomizerFactory {
    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
        Class<?> tests, List<ContextConfigurationAttributes> attributes) {
      AutoConfigureKvCluster settings =
          TestContextAnnotationUtils.findMergedAnnotation(tests, AutoConfigureKvCluster.class);
      return settings == null ? null : new TestCluster(settings.nodes(), List.of(settings.keys()));
    }
  }

  TestCluster {
    for (String key : keys) {
      if (key.indexOf('=') < 1) {
        throw new IllegalArgumentException(
            "@AutoConfigureKvCluster takes each key as key=value, not '" + key + "'");
      }
    }
  }

  @Override
  public void customizeContext(
      ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    KvCluster cluster = KvCluster.start(nodes);
    DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
    beans.registerSingleton(NAME, cluster);
    // It is registered first, and so destroyed after the beans that use it.
    beans.registerDisposableBean(NAME, cluster::close);
    context.addApplicationListener(event -> onEvent(event, context, cluster));
    for (String key : keys) {
      String[] parts = key.split("=", 2);
      cluster.client().put(parts[0], parts[1]);
    }
    Map<String, Object> connection =
        Map.of(
            "raftkv.endpoints",
            String.join(",", cluster.endpoints()),
            "raftkv.username",
            "",
            "raftkv.password",
            "",
            "raftkv.tls.ca",
            "",
            "raftkv.tls.cert",
            "",
            "raftkv.tls.key",
            "",
            "raftkv.tls.server-name",
            "");
    context.getEnvironment().getPropertySources().addFirst(new MapPropertySource(NAME, connection));
  }

  private static void onEvent(
      ApplicationEvent event, ConfigurableApplicationContext context, KvCluster cluster) {
    if (event instanceof AfterTestMethodEvent) {
      cluster.checkFailures();
    } else if (event instanceof ApplicationFailedEvent && !context.isActive()) {
      // A context that fails before its refresh destroys no beans.
      cluster.close();
    }
  }
}
