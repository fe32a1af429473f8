package raftkv.server;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.ErrorHandler;
import org.apache.logging.log4j.core.Filter;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.config.Configurator;
import org.apache.logging.log4j.core.config.builder.api.AppenderComponentBuilder;
import org.apache.logging.log4j.core.config.builder.api.ComponentBuilder;
import org.apache.logging.log4j.core.config.builder.api.ConfigurationBuilder;
import org.apache.logging.log4j.core.config.builder.api.ConfigurationBuilderFactory;
import org.apache.logging.log4j.core.config.builder.api.FilterComponentBuilder;
import org.apache.logging.log4j.core.config.builder.api.LayoutComponentBuilder;
import org.apache.logging.log4j.core.config.builder.api.RootLoggerComponentBuilder;
import org.apache.logging.log4j.core.config.builder.impl.BuiltConfiguration;
import org.apache.logging.log4j.core.layout.PatternLayout;
import org.jspecify.annotations.Nullable;
import raftkv.server.ServerConfig.LogTarget;

/**
 * Configures the program's log: to the console, and to a file in the data directory once this node
 * has locked it. The files are rotated, and their size is limited. If the disk or terminal is slow,
 * lines are dropped, so that the loop never waits.
 */
final class LogSetup {
  /** The log's file in the data directory. */
  static final String FILE = "node.log";

  private static final String PATTERN = "%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z'}{UTC} %-5level %msg%n%xEx";
  static final long FILE_BYTES = 16 << 20;
  static final int FILES_KEPT = 4;
  private static final int WAITING_LINES = 4_096;
  private static final long FLUSH_MILLIS = 500;
  private static final int FAULTS_PER_SECOND = 1;
  private static final int FAULTS_IN_A_BURST = 10;
  private static final String NETTY = "io.grpc.netty.shaded.io.netty.";

  /**
   * These catch an exception and only warn of it: one of a task or a listener, of the selector's
   * loop, of setting up a connection, and of sending a response.
   */
  private static final List<String> FAULT_LOGGERS =
      List.of(
          NETTY + "util.concurrent",
          NETTY + "channel.epoll.EpollIoHandler",
          NETTY + "channel.nio.NioIoHandler",
          NETTY + "channel.ChannelInitializer",
          "io.grpc.internal.ServerCallImpl");

  private final String level;
  private final LogTarget target;
  private final boolean consoleIsJournal;

  LogSetup(String level, LogTarget target, boolean consoleIsJournal) {
    this.level = level;
    this.target = target;
    this.consoleIsJournal = consoleIsJournal;
  }

  /** Logs only to the console, until the data directory is locked. */
  void toConsole() {
    Configurator.initialize(configuration(null));
  }

  /** Logs as configured from now on. */
  void toDirectory(Path directory) {
    if (target != LogTarget.CONSOLE) {
      Configurator.reconfigure(configuration(directory.resolve(FILE)));
    }
  }

  /** Writes the buffered lines; takes at most half a second. */
  static void flush() {
    if (LogManager.getContext(false) instanceof LoggerContext context) {
      context.stop(FLUSH_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** The end of the log of a process that logs only to the console; otherwise empty. */
  static String recent() {
    return LogManager.getContext(false) instanceof LoggerContext context
            && context.getConfiguration().getAppender(RecentLog.NAME) instanceof RecentLog log
        ? log.text()
        : "";
  }

  BuiltConfiguration configuration(@Nullable Path file) {
    ConfigurationBuilder<BuiltConfiguration> builder =
        ConfigurationBuilderFactory.newConfigurationBuilder();
    builder.setStatusLevel(Level.ERROR).setConfigurationName("kv-server");
    // The process's own shutdown hook flushes the log.
    builder.setShutdownHook("disable");
    AppenderComponentBuilder waiting =
        builder
            .newAppender("waiting", "Async")
            .addAttribute("bufferSize", WAITING_LINES)
            .addAttribute("blocking", false)
            .addAttribute("shutdownTimeout", FLUSH_MILLIS);
    if (file == null || target != LogTarget.FILE) {
      builder.add(console(builder));
      waiting.addComponent(builder.newAppenderRef("console"));
    }
    if (file != null) {
      builder.add(file(builder, file));
      waiting.addComponent(builder.newAppenderRef("file"));
    }
    if (target == LogTarget.CONSOLE) {
      waiting.addComponent(builder.newAppenderRef(RecentLog.NAME));
    }
    builder.add(waiting);
    Level chosen = Level.toLevel(level.toUpperCase(Locale.ROOT), Level.INFO);
    limitLibraries(builder, chosen);
    RootLoggerComponentBuilder root = builder.newRootLogger(chosen);
    builder.add(root.add(builder.newAppenderRef("waiting")));
    // The builder creates only plugins, so this appender is added to the finished configuration.
    BuiltConfiguration built = builder.build();
    built.<Appender>getAppender("waiting").setHandler(new SilentDrops());
    if (target == LogTarget.CONSOLE) {
      built.addAppender(recentLog());
    }
    return built;
  }

  /** Any client can make gRPC and Netty warn, so only their warnings of our own faults pass. */
  private static void limitLibraries(ConfigurationBuilder<?> builder, Level chosen) {
    builder.add(builder.newLogger("io.grpc", Level.ERROR));
    for (String name : FAULT_LOGGERS) {
      // A fault that repeats in every turn of a loop must not rotate its cause out of the files.
      FilterComponentBuilder bursts =
          builder
              .newFilter("BurstFilter", Filter.Result.NEUTRAL, Filter.Result.DENY)
              .addAttribute("level", Level.WARN)
              .addAttribute("rate", FAULTS_PER_SECOND)
              .addAttribute("maxBurst", FAULTS_IN_A_BURST);
      Level least = chosen.isMoreSpecificThan(Level.WARN) ? chosen : Level.WARN;
      builder.add(builder.newLogger(name, least).add(bursts));
    }
  }

  private static RecentLog recentLog() {
    return new RecentLog(
        PatternLayout.newBuilder().setPattern(PATTERN).setCharset(StandardCharsets.UTF_8).build());
  }

  private AppenderComponentBuilder console(ConfigurationBuilder<?> builder) {
    LayoutComponentBuilder layout = builder.newLayout("PatternLayout");
    return builder
        .newAppender("console", "Console")
        .addAttribute("target", "SYSTEM_OUT")
        .add(
            consoleIsJournal
                ? layout.addComponent(journalPatterns(builder))
                : layout.addAttribute("pattern", PATTERN));
  }

  /** The journal reads a syslog priority, such as {@code <4>}, from the start of each line. */
  private static ComponentBuilder<?> journalPatterns(ConfigurationBuilder<?> builder) {
    IntFunction<String> pattern =
        priority -> "%replace{" + PATTERN + "}{(?md)^}{<" + priority + ">}";
    ComponentBuilder<?> selector =
        builder
            .newComponent("LevelPatternSelector")
            .addAttribute("alwaysWriteExceptions", false)
            .addAttribute("defaultPattern", pattern.apply(7));
    Map.of("FATAL", 2, "ERROR", 3, "WARN", 4, "INFO", 6)
        .forEach((name, priority) ->
            selector.addComponent(
                builder
                    .newComponent("PatternMatch")
                    .addAttribute("key", name)
                    .addAttribute("pattern", pattern.apply(priority))));
    return selector;
  }

  private static AppenderComponentBuilder file(ConfigurationBuilder<?> builder, Path file) {
    // Log4j expands the pattern twice: now, and at each rotation.
    String pattern = file.toString().replace("%", "%%") + ".%i";
    ComponentBuilder<?> policies =
        builder
            .newComponent("Policies")
            .addComponent(
                builder
                    .newComponent("SizeBasedTriggeringPolicy")
                    .addAttribute("size", Long.toString(FILE_BYTES)));
    return builder
        .newAppender("file", "RollingFile")
        .addAttribute("fileName", withoutLookups(file.toString()))
        // Lines about slow requests and damage name keys.
        .addAttribute("filePermissions", "rw-------")
        .addAttribute("filePattern", withoutLookups(withoutLookups(pattern)))
        .add(builder.newLayout("PatternLayout").addAttribute("pattern", PATTERN))
        .addComponent(policies)
        .addComponent(
            builder
                .newComponent("DefaultRolloverStrategy")
                .addAttribute("fileIndex", "min")
                .addAttribute("max", FILES_KEPT));
  }

  private static String withoutLookups(String path) {
    return path.replace("${", "$${");
  }

  /**
   * Log4j would report a full queue on standard error, on the thread that logs. That is often the
   * same pipe as the console, which nobody reads at that moment, so the thread would hang.
   */
  private static final class SilentDrops implements ErrorHandler {
    @Override
    public void error(String message) {}

    @Override
    public void error(String message, Throwable thrown) {}

    @Override
    public void error(String message, LogEvent event, Throwable thrown) {}
  }
}
