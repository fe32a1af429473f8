package raftkv.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.bind.validation.ValidationBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.validation.MessageInterpolatorFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertyResolver;
import org.springframework.util.ClassUtils;
import org.springframework.validation.Errors;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;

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
 * <p>Each change creates new objects. If one of them cannot be bound or fails validation, the whole
 * change is rejected, and the application keeps its last valid configuration.
 */
public final class LiveConfig {
  private final ConfigurableApplicationContext context;
  private final ApplicationConversionService conversions = new ApplicationConversionService();

  /** Guards all changes of the values, and of the environment. */
  private final Object lock = new Object();

  private volatile Map<Class<?>, Object> values = Map.of();

  LiveConfig(ConfigurableApplicationContext context) {
    this.context = context;
    ApplicationConversionService.addBeans(
        conversions, context.getBeanFactory(), ConfigurationPropertiesBinding.VALUE);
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
        Object value = create(type, context.getEnvironment().getPropertySources());
        Map<Class<?>, Object> more = new HashMap<>(values);
        more.put(type, value);
        values = more;
      }
    }
    return () -> type.cast(values.get(type));
  }

  /** Replaces property sources and the bound objects, or throws and changes nothing. */
  void apply(List<ImportedProperties> sources) {
    synchronized (lock) {
      MutablePropertySources current = context.getEnvironment().getPropertySources();
      MutablePropertySources next = new MutablePropertySources();
      current.stream()
          .filter(each -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(each))
          .forEach(next::addLast);
      sources.forEach(source -> next.replace(source.getName(), source));
      checkPlaceholders(sources, next);
      Map<Class<?>, Object> rebound = new HashMap<>();
      values.keySet().forEach(type -> rebound.put(type, create(type, next)));
      sources.forEach(source -> current.replace(source.getName(), source));
      values = rebound;
    }
  }

  /**
   * Throws if {@code Environment.getProperty} would start to fail for a property that has a value.
   */
  private void checkPlaceholders(List<ImportedProperties> sources, MutablePropertySources next) {
    ConfigurableEnvironment resolver = new AbstractEnvironment(new MutablePropertySources(next)) {};
    ConfigurationPropertySources.attach(resolver);
    for (ImportedProperties source : sources) {
      for (String name : source.getPropertyNames()) {
        if (resolves(context.getEnvironment(), name) && !resolves(resolver, name)) {
          throw new IllegalArgumentException(name + " has an unresolvable or circular placeholder");
        }
      }
    }
  }

  private static boolean resolves(PropertyResolver resolver, String name) {
    try {
      return resolver.getProperty(name) != null;
    } catch (IllegalArgumentException unresolvable) {
      return false;
    }
  }

  private Object create(Class<?> type, MutablePropertySources sources) {
    ConfigurationProperties annotation =
        AnnotatedElementUtils.findMergedAnnotation(type, ConfigurationProperties.class);
    if (annotation == null) {
      throw new IllegalArgumentException(type.getName() + " lacks @ConfigurationProperties");
    }
    BindHandler handler = BindHandler.DEFAULT;
    if (annotation.ignoreInvalidFields()) {
      handler = new IgnoreErrorsBindHandler(handler);
    }
    if (!annotation.ignoreUnknownFields()) {
      handler = new NoUnboundElementsBindHandler(handler, new UnboundElementsSourceFilter());
    }
    handler = new ValidationBindHandler(handler, Validator.forInstanceOf(type, this::validate));
    ConfigurableListableBeanFactory beans = context.getBeanFactory();
    Binder binder =
        new Binder(
            ConfigurationPropertySources.from(sources),
            new PropertySourcesPlaceholdersResolver(sources),
            conversions,
            beans::copyRegisteredEditorsTo);
    return binder.bindOrCreate(annotation.prefix(), Bindable.of(type), handler);
  }

  /** Applies Bean Validation to a {@code @Validated} class, and a class's own validator. */
  private void validate(Object value, Errors errors) {
    if (value instanceof Validator own) {
      own.validate(value, errors);
    }
    if (AnnotatedElementUtils.hasAnnotation(value.getClass(), Validated.class)
        && ClassUtils.isPresent("jakarta.validation.Validator", context.getClassLoader())) {
      BeanValidation.validate(context, value, errors);
    }
  }

  /** A class of its own, because the library is optional. */
  private static final class BeanValidation {
    private BeanValidation() {}

    static void validate(ConfigurableApplicationContext context, Object value, Errors errors) {
      try (LocalValidatorFactoryBean validator = new LocalValidatorFactoryBean()) {
        validator.setApplicationContext(context);
        validator.setMessageInterpolator(new MessageInterpolatorFactory(context).getObject());
        validator.afterPropertiesSet();
        validator.validate(value, errors);
      }
    }
  }
}
