package raftkv.spring;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Rejects an imported list with a gap in its indexes. Spring Boot does that for {@code hosts[2]},
 * but ends the list silently for {@code hosts.2}, which the key {@code hosts/2} becomes. Only the
 * type that is being bound tells a list from a map with numeric keys, so this is part of binding.
 */
final class ListGaps extends AbstractBindHandler {
  ListGaps(BindHandler parent) {
    super(parent);
  }

  @Override
  public <T> @Nullable Bindable<T> onStart(
      ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
    Class<?> type = target.getType().toClass();
    if (type.isArray() || Collection.class.isAssignableFrom(type)) {
      check(name, context);
    }
    return super.onStart(name, target, context);
  }

  /** A list comes from the first source that has its value or one of its elements. */
  private static void check(ConfigurationPropertyName list, BindContext context) {
    for (ConfigurationPropertySource source : context.getSources()) {
      if (source.getConfigurationProperty(list) != null) {
        return;
      }
      Map<String, ConfigurationProperty> elements = elements(list, source);
      int length = 0;
      while (elements.remove(Integer.toString(length)) != null) {
        length++;
      }
      if (!elements.isEmpty() && isImport(source)) {
        throw new UnboundConfigurationPropertiesException(new TreeSet<>(elements.values()));
      }
      if (length > 0) {
        return;
      }
    }
  }

  /** One property of each element, by the element's index as it is written. */
  private static Map<String, ConfigurationProperty> elements(
      ConfigurationPropertyName list, ConfigurationPropertySource source) {
    Map<String, ConfigurationProperty> elements = new HashMap<>();
    if (source instanceof IterableConfigurationPropertySource names) {
      for (ConfigurationPropertyName name : names.filter(list::isAncestorOf)) {
        String index = name.getElement(list.getNumberOfElements(), Form.UNIFORM);
        ConfigurationProperty property = source.getConfigurationProperty(name);
        if (property != null && index.matches("[0-9]+")) {
          elements.put(index, property);
        }
      }
    }
    return elements;
  }

  private static boolean isImport(ConfigurationPropertySource source) {
    return source.getUnderlyingSource() instanceof PropertySource<?> underlying
        && ImportedProperties.isIn(underlying);
  }
}
