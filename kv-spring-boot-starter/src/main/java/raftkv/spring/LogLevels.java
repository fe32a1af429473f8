package raftkv.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggerGroup;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.core.env.Environment;

/**
 * Makes the loggers follow {@code logging.level.*}. It touches only those whose property changes,
 * so a level that was set through Actuator stays. Not thread-safe.
 */
final class LogLevels {
  private static final String ROOT = LoggingSystem.ROOT_LOGGER_NAME;

  private final @Nullable LoggingSystem system;
  private final @Nullable LoggerGroups groups;
  private Map<String, LogLevel> applied = Map.of();

  /** What the loggers in {@link #applied} had before; null if they inherited their level. */
  private final Map<String, @Nullable LogLevel> originals = new HashMap<>();

  LogLevels(BeanFactory beans) {
    system = beans.getBeanProvider(LoggingSystem.class).getIfUnique();
    groups = beans.getBeanProvider(LoggerGroups.class).getIfUnique();
  }

  /** Returns the levels by logger, and throws if one is invalid, as a start would. */
  Map<String, LogLevel> read(Environment environment) {
    Map<String, LogLevel> levels = new HashMap<>();
    Binder.get(environment)
        .bind("logging.level", Bindable.mapOf(String.class, LogLevel.class))
        .orElse(Map.of())
        .forEach((name, level) -> loggersOf(name).forEach(logger -> levels.put(logger, level)));
    return levels;
  }

  private List<String> loggersOf(String name) {
    LoggerGroup group = groups == null ? null : groups.get(name);
    if (group != null && group.hasMembers()) {
      return group.getMembers();
    }
    return List.of(name.equalsIgnoreCase(ROOT) ? ROOT : name);
  }

  void apply(Map<String, LogLevel> levels) {
    if (system == null) {
      return;
    }
    for (String logger : applied.keySet()) {
      if (!levels.containsKey(logger)) {
        LogLevel original = originals.remove(logger);
        system.setLogLevel(
            logger, original == null && logger.equals(ROOT) ? LogLevel.INFO : original);
      }
    }
    for (Map.Entry<String, LogLevel> entry : levels.entrySet()) {
      if (entry.getValue() != applied.get(entry.getKey())) {
        set(system, entry.getKey(), entry.getValue());
      }
    }
    applied = levels;
  }

  private void set(LoggingSystem target, String logger, LogLevel level) {
    if (!applied.containsKey(logger)) {
      LoggerConfiguration before = target.getLoggerConfiguration(logger);
      LogLevel original = before == null ? null : before.getConfiguredLevel();
      // If it has this level already, Spring Boot has set it from the same property at startup.
      originals.put(logger, original == level ? null : original);
    }
    target.setLogLevel(logger, level);
  }
}
