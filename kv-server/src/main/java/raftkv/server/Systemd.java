package raftkv.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.logging.log4j.LogManager;
import raftkv.errors.Causes;

/** What a node does only when systemd runs it, which it tells from its environment (ADR 102). */
record Systemd(Map<String, String> environment) {
  /** Lets {@code systemctl start} return. May be called more than once. */
  void reportStarted() {
    if (!environment.containsKey("NOTIFY_SOCKET")) {
      return;
    }
    try {
      // Java cannot send datagrams to a Unix socket. The program prints its own errors.
      new ProcessBuilder("systemd-notify", "--ready").inheritIO().start();
    } catch (IOException failed) {
      LogManager.getLogger("raftkv.server")
          .warn("cannot tell systemd that the node has started: {}", Causes.message(failed));
    }
  }

  /**
   * Adds the unit's setting to the message of a failed start, if the message is about a path that
   * the unit's sandbox blocks. The owner and mode of such a path look right from outside.
   */
  String explain(String failure, ServerConfig config) {
    String writable = environment.get("STATE_DIRECTORY");
    if (writable == null) {
      return failure;
    }
    Path data = config.dataDirectory().toAbsolutePath().normalize();
    List<String> settings = new ArrayList<>();
    if (failure.contains(data.toString())
        && !data.startsWith(writable)
        && !Files.isWritable(data)) {
      settings.add("ReadWritePaths=" + data);
    }
    if (Stream.concat(Stream.of(data), secretFiles(config))
        .anyMatch(path -> failure.contains(path.toString()) && isHidden(path))) {
      settings.add("ProtectHome=no");
    }
    return settings.isEmpty()
        ? failure
        : "%s. If the path exists and its owner is right, the unit's sandbox blocks it: add %s under [Service] with 'systemctl edit kv-server'"
            .formatted(failure, String.join(" and ", settings));
  }

  private static Stream<Path> secretFiles(ServerConfig config) {
    return Stream.concat(
        Stream.ofNullable(config.tls())
            .map(ServerConfig.Tls::files)
            .flatMap(files -> Stream.of(files.certificate(), files.key(), files.authorities())),
        Stream.ofNullable(config.secret()).map(ServerConfig.Secret::file));
  }

  private static boolean isHidden(Path path) {
    return Stream.of("/home", "/root", "/run/user").anyMatch(path::startsWith)
        && !Files.exists(path);
  }
}
