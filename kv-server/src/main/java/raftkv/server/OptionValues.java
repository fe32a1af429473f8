package raftkv.server;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.api.etcd.EtcdVersion;
import raftkv.command.UsageException;
import raftkv.units.Durations;

/** Checks and interprets the options. Works without picocli, which an embedded node may lack. */
final class OptionValues {
  private static final int MAX_TOKEN_TTL_DAYS = 365;

  private OptionValues() {}

  static ServerConfig config(Options options) {
    int id = required(options.id, "--id");
    int port = required(options.port, "--port");
    MemberOptions members = new MemberOptions(options, id, port);
    return new ServerConfig(
        members.peers().self(),
        port,
        clientPort(options),
        members.peers().peers(),
        members.joining(),
        members.listen(),
        members.advertise(),
        directory(options, id),
        level(options.logLevel),
        target(options.logTo),
        options.slowRequestMs,
        times(options),
        new ServerConfig.Snapshots(
            options.snapshotLogBytes, options.retainedLogBytes, options.diskQuotaBytes),
        options.upgradeDelaySeconds,
        new ServerConfig.SessionLimits(
            options.maxSessions, options.sessionWindow, options.maxStoredAnswerBytes),
        http(options),
        List.copyOf(options.httpHosts),
        SecurityOptions.tls(options),
        SecurityOptions.secret(options),
        tokenTtl(options.tokenTtl),
        SecurityOptions.auditPrefixes(options),
        etcdVersion(options.etcdVersion));
  }

  private static ServerConfig.@Nullable ClientPort clientPort(Options options) {
    boolean sheds = isYes("--shed-without-leader", options.shedWithoutLeader);
    if (sheds && options.clientPort == null) {
      throw new UsageException("--shed-without-leader needs --client-port");
    }
    Integer advertised = options.advertisedClientPort;
    if (advertised != null && options.clientPort == null) {
      throw new UsageException("--advertise-client-port needs --client-port");
    }
    return options.clientPort == null
        ? null
        : new ServerConfig.ClientPort(
            options.clientPort, advertised == null ? options.clientPort : advertised, sheds);
  }

  private static EtcdVersion etcdVersion(String text) {
    try {
      return new EtcdVersion(text);
    } catch (IllegalArgumentException wrong) {
      throw new UsageException("invalid --etcd-version '" + text + "': " + wrong.getMessage());
    }
  }

  private static Duration tokenTtl(String text) {
    Duration ttl =
        Durations.parse(text, MAX_TOKEN_TTL_DAYS, why -> new UsageException("--token-ttl: " + why));
    if (ttl.toSeconds() == 0) {
      throw new UsageException("--token-ttl must be at least 1s");
    }
    return ttl;
  }

  private static ServerConfig.@Nullable Http http(Options options) {
    boolean isSecured = isYes("--http-tls", options.httpTls);
    if (options.httpPort == null) {
      return null;
    }
    int port = options.httpPort;
    String advertise = options.httpAdvertise;
    return new ServerConfig.Http(
        port,
        Addresses.parseHost(options.httpListen),
        advertise == null ? null : Addresses.parse("--http-advertise", advertise, port),
        isSecured);
  }

  static boolean isYes(String option, String word) {
    return switch (word.toLowerCase(Locale.ROOT)) {
      case "yes", "true", "on", "1" -> true;
      case "no", "false", "off", "0" -> false;
      default -> throw new UsageException("invalid " + option + " '" + word + "': use yes or no");
    };
  }

  private static ServerConfig.Times times(Options options) {
    Integer min = options.electionTimeoutMinMs;
    Integer max = options.electionTimeoutMaxMs;
    ServerConfig.Times defaults = ServerConfig.Times.DEFAULT;
    return new ServerConfig.Times(
        min == null ? defaults.electionTimeoutMinMs() : min,
        max == null ? defaults.electionTimeoutMaxMs() : max,
        options.heartbeatMs,
        min == null && max == null);
  }

  private static int required(@Nullable Integer value, String option) {
    if (value == null) {
      String variable = OptionSources.PREFIX + option.substring(2).toUpperCase(Locale.ROOT);
      throw new UsageException(option + " is required (or set " + variable + ")");
    }
    return value;
  }

  static Path directory(Options options, int id) {
    try {
      return Objects.requireNonNullElseGet(
          options.dataDirectory, () -> Path.of("data", "node" + id));
    } catch (InvalidPathException wrong) {
      throw new UsageException("--data-dir: " + wrong.getMessage());
    }
  }

  private static String level(String level) {
    String lower = level.toLowerCase(Locale.ROOT);
    return switch (lower) {
      case "error", "warn", "info", "debug", "trace" -> lower;
      default ->
          throw new UsageException(
              "invalid --log-level '" + level + "': use error, warn, info, debug or trace");
    };
  }

  private static ServerConfig.LogTarget target(String target) {
    return switch (target.toLowerCase(Locale.ROOT)) {
      case "console" -> ServerConfig.LogTarget.CONSOLE;
      case "file" -> ServerConfig.LogTarget.FILE;
      case "both" -> ServerConfig.LogTarget.BOTH;
      default ->
          throw new UsageException("invalid --log-to '" + target + "': use console, file or both");
    };
  }
}
