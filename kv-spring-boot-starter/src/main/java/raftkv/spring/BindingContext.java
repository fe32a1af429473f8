package raftkv.spring;

import java.util.Collection;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.ConstructorBound;
import org.springframework.boot.context.properties.bind.BindConstructorProvider;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindMethod;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.MessageSource;
import org.springframework.context.annotation.AnnotationConfigUtils;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/**
 * A short-lived context in which Spring Boot itself creates {@code @ConfigurationProperties} beans,
 * from the application's property sources and with its converters, validators and advisors.
 *
 * <p>The application's own binder would not do, because it shares a cache of property names with
 * other threads, which must not see a {@linkplain ImportedProperties#preview preview}. This context
 * is never refreshed: that would clear Spring's static caches, and trigger {@code
 * spring.context.exit}.
 */
final class BindingContext extends GenericApplicationContext {
  private final ConfigurableApplicationContext application;

  BindingContext(ConfigurableApplicationContext application) {
    this.application = application;
    ConfigurableListableBeanFactory parent = application.getBeanFactory();
    DefaultListableBeanFactory beans = getDefaultListableBeanFactory();
    beans.setParentBeanFactory(parent);
    beans.setConversionService(parent.getConversionService());
    beans.addEmbeddedValueResolver(parent::resolveEmbeddedValue);
    setResourceLoader(application);
    setEnvironment(environmentOf(application));
    AnnotationConfigUtils.registerAnnotationConfigProcessors(this);
    ConfigurationPropertiesBindingPostProcessor.register(this);
    prepareBeanFactory(beans);
    beans.addPropertyEditorRegistrar(parent::copyRegisteredEditorsTo);
    initMessageSource();
    registerBeanPostProcessors(beans);
  }

  /** Spring Boot binds from the sources of the placeholder configurer, if there is exactly one. */
  private static ConfigurableEnvironment environmentOf(ConfigurableApplicationContext application) {
    Collection<PropertySourcesPlaceholderConfigurer> configurers =
        application
            .getBeansOfType(PropertySourcesPlaceholderConfigurer.class, false, false)
            .values();
    if (configurers.size() != 1) {
      return withNewCache(application.getEnvironment());
    }
    MutablePropertySources sources = new MutablePropertySources();
    for (PropertySource<?> source : configurers.iterator().next().getAppliedPropertySources()) {
      if (source.getSource() instanceof ConfigurableEnvironment nested) {
        withNewCache(nested).getPropertySources().forEach(sources::addLast);
      } else {
        sources.addLast(source);
      }
    }
    return new AbstractEnvironment(sources) {};
  }

  /** The attached source is what resolves {@code ${db.host-name}} from {@code DB_HOSTNAME}. */
  private static ConfigurableEnvironment withNewCache(ConfigurableEnvironment environment) {
    MutablePropertySources sources = new MutablePropertySources(environment.getPropertySources());
    ConfigurableEnvironment copy = new AbstractEnvironment(sources) {};
    ConfigurationPropertySources.attach(copy);
    return copy;
  }

  /** Creates an object as {@code @EnableConfigurationProperties} does; once for each class. */
  Object bind(Class<?> type) {
    if (!AnnotatedElementUtils.hasAnnotation(type, ConfigurationProperties.class)) {
      throw new IllegalArgumentException(type.getName() + " lacks @ConfigurationProperties");
    }
    String name = type.getName();
    RootBeanDefinition definition = new RootBeanDefinition(type);
    if (BindConstructorProvider.DEFAULT.getBindConstructor(type, false) != null) {
      definition.setAttribute(BindMethod.class.getName(), BindMethod.VALUE_OBJECT);
      definition.setInstanceSupplier(() -> ConstructorBound.from(getBeanFactory(), name, type));
    }
    registerBeanDefinition(name, definition);
    try {
      return getBean(name);
    } catch (BeansException failed) {
      for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
        if (cause instanceof BindException invalid) {
          throw invalid;
        }
      }
      throw failed;
    }
  }

  @Override
  protected MessageSource getInternalParentMessageSource() {
    return application;
  }

  @Override
  protected void assertBeanFactoryActive() {}
}
