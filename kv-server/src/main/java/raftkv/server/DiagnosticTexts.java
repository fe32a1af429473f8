package raftkv.server;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import raftkv.api.Diagnostics;
import raftkv.server.runtime.RequestThreads;
import raftkv.server.runtime.ThreadStacks;
import raftkv.service.activity.LogFields;

/** What {@code kv-cli diagnose} gets from a node. No key, value or secret is in it. */
final class DiagnosticTexts implements Diagnostics {
  private final ServerConfig config;
  private final Server.Dependencies dependencies;
  private final Supplier<String> metrics;
  private final Executor executor;

  /**
   * Creates the texts' source.
   *
   * @param metrics called on a thread that may wait
   */
  DiagnosticTexts(ServerConfig config, Server.Dependencies dependencies, Supplier<String> metrics) {
    this.config = config;
    this.dependencies = dependencies;
    this.metrics = metrics;
    this.executor = RequestThreads.of("kv-" + config.self() + "-diagnose", 1);
  }

  @Override
  public void collect(Consumer<Map<String, String>> answer) {
    try {
      executor.execute(() -> answer.accept(texts()));
    } catch (RejectedExecutionException busy) {
      answer.accept(Map.of("error.txt", "too many requests for diagnostics\n"));
    }
  }

  private Map<String, String> texts() {
    Map<String, String> texts = new TreeMap<>();
    texts.put("configuration.txt", configuration());
    texts.put("threads.txt", ThreadStacks.text());
    texts.put("metrics.txt", metrics.get());
    texts.put("node.log", LogFields.withoutKeys(AuditFile.withoutEvents(log())));
    return texts;
  }

  /** Options of the virtual machine count from -X on: others may contain secrets. */
  private String configuration() {
    StringBuilder text =
        new StringBuilder(StartupLog.configuration(config, dependencies)).append('\n');
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(argument -> argument.startsWith("-X"))
        .forEach(argument -> text.append(argument).append('\n'));
    return text.toString();
  }

  /** The end of the log. A node that logs to the console ignores the file of an earlier run. */
  private String log() {
    if (config.logTarget() == ServerConfig.LogTarget.CONSOLE) {
      return LogSetup.recent();
    }
    Path file = config.dataDirectory().resolve(LogSetup.FILE);
    try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "r")) {
      long begin = Math.max(0, log.length() - RecentLog.MAX_BYTES);
      byte[] end = new byte[(int) (log.length() - begin)];
      log.seek(begin);
      log.readFully(end);
      String text = new String(end, StandardCharsets.UTF_8);
      // The keys in a partial line could not be recognized.
      return begin == 0 ? text : text.substring(text.indexOf('\n') + 1);
    } catch (IOException e) {
      return "cannot be read: " + e + "\n";
    }
  }
}
