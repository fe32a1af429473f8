package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.DefaultChannelPipeline;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.AbstractEventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultPromise;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.appender.RollingFileAppender;
import org.apache.logging.log4j.core.impl.Log4jLogEvent;
import org.apache.logging.log4j.core.layout.PatternLayout;
import org.apache.logging.log4j.message.SimpleMessage;
import org.apache.logging.log4j.status.StatusConsoleListener;
import org.apache.logging.log4j.status.StatusListener;
import org.apache.logging.log4j.status.StatusLogger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogSetupTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"plain", "100%", "my%20data", "%d%i", "${sys:user.name}", "a\\tb"})
  void logIsRotatedWithinADirectoryOfAnyName(String name) throws IOException {
    assumeFalse(
        OS.WINDOWS.isCurrentOs() && name.matches(".*[:\\\\].*"), "not a file name on Windows");
    Path data = Files.createDirectory(directory.resolve(name));
    LogSetup setup = new LogSetup("info", ServerConfig.LogTarget.FILE, false);

    try (LoggerContext context = new LoggerContext("rotation")) {
      context.start(setup.configuration(data.resolve(LogSetup.FILE)));
      RollingFileAppender file = context.getConfiguration().getAppender("file");
      for (int i = 0; i < 2; i++) {
        file.append(Log4jLogEvent.newBuilder().setMessage(new SimpleMessage("line")).build());
        file.getManager().rollover();
      }
    }

    assertThat(directory.toFile().list()).containsExactly(name);
    assertThat(data.toFile().list()).containsOnly("node.log", "node.log.1", "node.log.2");
    if (!OS.WINDOWS.isCurrentOs()) {
      for (String file : data.toFile().list()) {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data.resolve(file))))
            .as(file)
            .isEqualTo("rw-------");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"ERROR, <3>", "WARN, <4>", "INFO, <6>", "DEBUG, <7>"})
  void everyLineForTheJournalHasItsPriority(String level, String priority) {
    LogEvent event =
        Log4jLogEvent.newBuilder()
            .setLevel(Level.valueOf(level))
            .setMessage(new SimpleMessage("costs $1\nsecond line"))
            .setThrown(new IOException("cause"))
            .build();

    List<String> plain = consoleLines(event, false);

    assertThat(plain).contains("second line", "java.io.IOException: cause");
    assertThat(consoleLines(event, true))
        .isEqualTo(plain.stream().map(line -> priority + line).toList());
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        AbstractEventExecutor.class,
        DefaultPromise.class,
        NioIoHandler.class,
        EpollIoHandler.class,
        ChannelInitializer.class
      })
  void anExceptionThatNettyCatchesIsLoggedButCannotFloodTheLog(Class<?> source) throws IOException {
    assertThat(linesOfManyWarnings(source, "info")).isBetween(1L, 100L);
  }

  @Test
  void warningsThatAClientCanCauseStayHidden() throws IOException {
    assertThat(linesOfManyWarnings(DefaultChannelPipeline.class, "debug")).isZero();
  }

  @Test
  void theLevelErrorHidesNettysWarningsToo() throws IOException {
    assertThat(linesOfManyWarnings(AbstractEventExecutor.class, "error")).isZero();
  }

  private long linesOfManyWarnings(Class<?> source, String level) throws IOException {
    Path file = directory.resolve(LogSetup.FILE);
    try (LoggerContext context = new LoggerContext("netty")) {
      context.start(new LogSetup(level, ServerConfig.LogTarget.FILE, false).configuration(file));
      IntStream.range(0, 1_000).forEach(i -> context.getLogger(source.getName()).warn("thrown"));
    }
    return Files.readAllLines(file).size();
  }

  private static List<String> consoleLines(LogEvent event, boolean isJournal) {
    try (LoggerContext context = new LoggerContext("console")) {
      context.start(
          new LogSetup("info", ServerConfig.LogTarget.BOTH, isJournal).configuration(null));
      Appender console = context.getConfiguration().getAppender("console");
      return console.getLayout().toSerializable(event).toString().lines().toList();
    }
  }

  /** Log4j's reports go to standard error, which may be the same blocked pipe as the console. */
  @Test
  void aBlockedConsoleDropsLinesWithoutAReportOnTheLoggingThread() {
    CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    ByteArrayOutputStream reports = new ByteArrayOutputStream();
    StatusListener listener =
        new StatusConsoleListener(
            Level.ERROR, new PrintStream(reports, true, StandardCharsets.UTF_8));
    PrintStream console = System.out;
    System.setOut(new PrintStream(blockedUntil(unblocked), true, StandardCharsets.UTF_8));
    try (LoggerContext context = new LoggerContext("blocked")) {
      context.start(new LogSetup("info", ServerConfig.LogTarget.BOTH, false).configuration(null));
      System.setOut(console);
      StatusLogger.getLogger().registerListener(listener);
      try {
        assertTimeoutPreemptively(
            Duration.ofSeconds(30),
            () -> IntStream.range(0, 5_000).forEach(i -> context.getRootLogger().info("line")));
      } finally {
        StatusLogger.getLogger().removeListener(listener);
        unblocked.complete(true);
      }
    } finally {
      System.setOut(console);
    }

    assertThat(reports.toString(StandardCharsets.UTF_8)).isEmpty();
  }

  private static OutputStream blockedUntil(CompletableFuture<Boolean> unblocked) {
    return new OutputStream() {
      @Override
      public void write(int one) {
        unblocked.join();
      }
    };
  }

  @Test
  void recentLogKeepsTheNewestWholeMessagesThatFit() {
    RecentLog log = new RecentLog(PatternLayout.newBuilder().setPattern("%msg").build());
    String half = "x".repeat(RecentLog.MAX_BYTES / 2 - 1);

    append(log, "1" + half);
    append(log, "2" + half);
    assertThat(log.text().replace("x", "")).isEqualTo("12");

    append(log, "3");
    append(log, "4" + "x".repeat(RecentLog.MAX_BYTES));
    assertThat(log.text().replace("x", "")).isEqualTo("23");
  }

  private static void append(RecentLog log, String message) {
    log.append(Log4jLogEvent.newBuilder().setMessage(new SimpleMessage(message)).build());
  }
}
