package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.spring.Applications.application;
import static raftkv.spring.Applications.arguments;
import static raftkv.spring.Applications.await;

import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import raftkv.testing.KvClusterExtension;

/** Libraries replace property sources. {@code e2e/spring/check} also tries the real jasypt. */
final class WrappedSourceTest {
  @RegisterExtension
  static final KvClusterExtension KV = new KvClusterExtension(ConfigImportTest.PATIENT);

  private static final String NAME = "raftkv:config/app/";

  private static PropertySource<?> wrap(PropertySource<?> inner, boolean caches) {
    Map<String, Object> cache = new HashMap<>();
    return new EnumerablePropertySource<Object>(inner.getName(), inner.getSource()) {
      @Override
      public String[] getPropertyNames() {
        return ((EnumerablePropertySource<?>) inner).getPropertyNames();
      }

      @Override
      public @Nullable Object getProperty(String name) {
        return caches ? cache.computeIfAbsent(name, inner::getProperty) : inner.getProperty(name);
      }
    };
  }

  private static ConfigurableApplicationContext start(
      UnaryOperator<PropertySource<?>> library, boolean refresh) {
    SpringApplication application = application();
    application.addInitializers(context -> {
      MutablePropertySources sources = context.getEnvironment().getPropertySources();
      sources.replace(NAME, library.apply(sources.get(NAME)));
    });
    return application.run(
        arguments(
            KV.cluster(), "spring.config.import=" + NAME, "raftkv.config.refresh=" + refresh));
  }

  @Test
  void changesPassThroughAWrapperInAComposite() {
    UnaryOperator<PropertySource<?>> library =
        source -> {
          CompositePropertySource composite = new CompositePropertySource("all");
          composite.addPropertySource(wrap(source, false));
          return composite;
        };
    try (var context = start(library, true)) {
      KV.client().put("config/app/a", "1");
      await().until(() -> "1".equals(context.getEnvironment().getProperty("a")));
    }
  }

  @Test
  void aCopyOrACacheFailsTheStartUnlessRefreshIsOff() {
    assertThatThrownBy(() -> start(source -> new MapPropertySource(NAME, Map.of()), true))
        .hasStackTraceContaining("MapPropertySource, which does not pass changes on");
    assertThatThrownBy(() -> start(source -> wrap(source, true), true))
        .hasStackTraceContaining("set raftkv.config.refresh=false");
    try (var context = start(source -> wrap(source, true), false)) {
      assertThat(context.isRunning()).isTrue();
    }
  }
}
