package raftkv.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.boot.logging.LogLevel;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.PropertyResolver;

/**
 * Keeps {@code @ConfigurationProperties} objects up to date with {@code raftkv:} imports. This bean
 * is thread-safe.
 *
 * <pre>{@code
 * Greeter(LiveConfig config) {
 *   this.greeting = config.bind(GreetingProperties.class);
 * }
 *
 * String greet() {
 *   return greeting.get().text();
 * }
 * }</pre>
 *
 * <p>Each change creates new objects, with the same binder, converters and validators as at
 * startup. If one of them cannot be bound or fails validation, the whole change is rejected, and
 * the application keeps its last valid configuration.
 */
public final class LiveConfig {
  private final ConfigurableApplicationContext context;
  private final LogLevels logLevels;

  /** Guards all changes of the values, and of the environment. */
  private final Object lock = new Object();

  private volatile Map<Class<?>, Object> values = Map.of();

  private record Bound(Map<Class<?>, Object> objects, Map<String, LogLevel> levels) {}

  LiveConfig(ConfigurableApplicationContext context) {
    this.context = context;
    logLevels = new LogLevels(context);
    if (!ImportedProperties.in(context.getEnvironment()).isEmpty()) {
      logLevels.apply(logLevels.read(context.getEnvironment()));
    }
  }

  /**
   * Binds a class now, and again after each change. The supplier never blocks or fails. All values
   * of one object that it returns are from the same revision.
   *
   * @param type annotated with {@code @ConfigurationProperties}; it need not be a bean
   * @throws org.springframework.boot.context.properties.bind.BindException if the current values
   *     are invalid
   */
  public <T> Supplier<T> bind(Class<T> type) {
    synchronized (lock) {
      if (!values.containsKey(type)) {
        Object value = new BindingContext(context).bind(type);
        Map<Class<?>, Object> more = new HashMap<>(values);
        more.put(type, value);
        values = more;
      }
    }
    return () -> type.cast(values.get(type));
  }

  /** Replaces the imports' keys and the bound objects, or throws and changes nothing. */
  void apply(List<ImportedProperties> imports, List<ImportedKeys> next) {
    next.forEach(ImportedKeys::requireUnconditional);
    synchronized (lock) {
      List<String> resolving =
          next.stream()
              .flatMap(keys -> Stream.of(keys.names()))
              .filter(name -> resolves(context.getEnvironment(), name))
              .toList();
      Bound bound = ImportedProperties.preview(imports, next, () -> rebind(resolving));
      ImportedProperties.set(imports, next);
      values = bound.objects();
      logLevels.apply(bound.levels());
    }
  }

  /**
   * Checks the environment as a start would, and binds all classes.
   *
   * @param resolving properties for which {@code Environment.getProperty} must not start to fail
   */
  private Bound rebind(List<String> resolving) {
    BindingContext binding = new BindingContext(context);
    RaftKvProperties.of(binding.getEnvironment());
    for (String name : resolving) {
      if (!resolves(binding.getEnvironment(), name)) {
        throw new IllegalArgumentException(name + " has an unresolvable or circular placeholder");
      }
    }
    Map<Class<?>, Object> rebound = new HashMap<>();
    values.keySet().forEach(type -> rebound.put(type, binding.bind(type)));
    return new Bound(rebound, logLevels.read(binding.getEnvironment()));
  }

  private static boolean resolves(PropertyResolver resolver, String name) {
    try {
      return resolver.getProperty(name) != null;
    } catch (IllegalArgumentException unresolvable) {
      return false;
    }
  }
}
