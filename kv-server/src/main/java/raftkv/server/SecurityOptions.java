package raftkv.server;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.command.UsageException;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.tls.CallerRules;
import raftkv.tls.TlsFiles;

/**
 * Interprets the options for TLS, the cluster secret and the audit log, without reading any file.
 */
final class SecurityOptions {
  private SecurityOptions() {}

  static ServerConfig.@Nullable Tls tls(Options options) {
    Path certificate = options.tlsCert;
    Path key = options.tlsKey;
    Path authorities = options.tlsCa;
    CallerRules callers = callers(options);
    boolean optional = OptionValues.isYes("--tls-optional", options.tlsOptional);
    Boolean prefersHttp1 = options.tlsPrefer == null ? null : prefersHttp1(options.tlsPrefer);
    if (certificate == null && key == null && authorities == null) {
      checkPlaintext(options, callers);
      return null;
    }
    if (certificate == null || key == null || authorities == null) {
      throw new UsageException(
          "TLS needs all of --tls-cert, --tls-key and --tls-ca, but "
              + (certificate == null ? "--tls-cert" : key == null ? "--tls-key" : "--tls-ca")
              + " is missing");
    }
    return new ServerConfig.Tls(
        new TlsFiles(certificate, key, authorities), callers, optional, prefersHttp1);
  }

  private static CallerRules callers(Options options) {
    CallerRules callers =
        new CallerRules(
            OptionValues.isYes("--tls-client-auth", options.tlsClientAuth),
            names("--tls-operators", options.tlsOperators),
            names("--tls-allowed-names", options.tlsAllowedNames));
    if (!callers.needsCertificate() && !callers.allowedNames().isEmpty()) {
      throw new UsageException("--tls-allowed-names needs --tls-client-auth yes");
    }
    return callers;
  }

  private static Set<String> names(String option, List<String> items) {
    if (items.stream().anyMatch(String::isBlank)) {
      throw new UsageException(option + " has an empty name");
    }
    return items.stream().map(String::strip).collect(Collectors.toSet());
  }

  static List<KeyRange> auditPrefixes(Options options) {
    Set<String> prefixes = names("--audit-prefix", options.auditPrefixes);
    if (prefixes.stream().anyMatch(prefix -> prefix.endsWith("*"))) {
      throw new UsageException("--audit-prefix takes no wildcard: remove the *");
    }
    return prefixes.stream()
        .map(prefix -> KeyRange.prefix(Bytes.wrap(prefix.getBytes(StandardCharsets.UTF_8))))
        .toList();
  }

  private static boolean prefersHttp1(String word) {
    return switch (word.toLowerCase(Locale.ROOT)) {
      case "http1" -> true;
      case "h2" -> false;
      default -> throw new UsageException("invalid --tls-prefer '" + word + "': use http1 or h2");
    };
  }

  private static void checkPlaintext(Options options, CallerRules callers) {
    if (callers.listsNames()) {
      throw new UsageException(
          "--tls-operators and --tls-allowed-names need --tls-cert, --tls-key and --tls-ca");
    }
    try {
      NodeAddress.checkPlaintext(options.peers);
      NodeAddress.checkPlaintext(options.join);
      NodeAddress.checkPlaintext(Stream.ofNullable(options.advertise).toList());
    } catch (IllegalArgumentException needsTls) {
      throw new UsageException(String.valueOf(needsTls.getMessage()));
    }
  }

  static ServerConfig.@Nullable Secret secret(Options options) {
    Path file = options.clusterSecretFile;
    boolean optional =
        OptionValues.isYes("--cluster-secret-optional", options.clusterSecretOptional);
    if (file == null && optional) {
      throw new UsageException("--cluster-secret-optional needs --cluster-secret-file");
    }
    return file == null ? null : new ServerConfig.Secret(file, optional);
  }
}
