package raftkv.cli.common.options;

import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import raftkv.cli.common.UsageError;
import raftkv.client.ClientConfig;
import raftkv.client.TlsConfig;
import raftkv.pem.Pem;
import raftkv.pem.PemException;

/** The options of all commands for TLS and for logging in. */
final class AccessOptions {
  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "Use TLS, and verify the nodes with this CA certificate. Default: KV_TLS_CA.")
  private @Nullable Path tlsCa;

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "The client certificate. Default: KV_TLS_CERT.")
  private @Nullable Path tlsCert;

  @Option(
      names = "--tls-key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "The client certificate's private key. Default: KV_TLS_KEY.")
  private @Nullable Path tlsKey;

  @Option(
      names = "--tls-server-name",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description =
          "Expect this name in the nodes' certificates, instead of the endpoint's host. Default:"
              + " KV_TLS_SERVER_NAME.")
  private @Nullable String tlsServerName;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = "Log in as this user. Default: KV_USER.")
  private @Nullable String user;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description =
          "Read the user's password from the first line of FILE. Default: KV_PASSWORD_FILE, else"
              + " KV_PASSWORD, else a prompt.")
  private @Nullable Path passwordFile;

  /** Reads the missing options from the environment. */
  void read(Map<String, String> environment) {
    tlsCa = tlsCa == null ? file(environment, "KV_TLS_CA") : tlsCa;
    tlsCert = tlsCert == null ? file(environment, "KV_TLS_CERT") : tlsCert;
    tlsKey = tlsKey == null ? file(environment, "KV_TLS_KEY") : tlsKey;
    if (tlsServerName == null) {
      String inherited = environment.getOrDefault("KV_TLS_SERVER_NAME", "").strip();
      tlsServerName = inherited.isEmpty() ? null : inherited;
    }
    user = user == null ? environment.getOrDefault("KV_USER", "").strip() : user;
    // Whatever the password's source: the nodes would write the whole name to their audit log.
    if (user.replace("\\:", "").contains(":")) {
      throw new UsageError(
          "NAME:PASSWORD is not supported: use --password-file, KV_PASSWORD or the prompt. If the name itself has a colon, write \\:");
    }
    if (passwordFile != null && user.isEmpty()) {
      throw new UsageError("--password-file requires --user");
    }
    passwordFile = passwordFile == null ? file(environment, "KV_PASSWORD_FILE") : passwordFile;
  }

  private static @Nullable Path file(Map<String, String> environment, String variable) {
    String path = environment.getOrDefault(variable, "").strip();
    return path.isEmpty() ? null : Path.of(path);
  }

  /** Passes the options on to a command of the shell. */
  void export(Map<String, String> environment) {
    put(environment, "KV_TLS_CA", tlsCa);
    put(environment, "KV_TLS_CERT", tlsCert);
    put(environment, "KV_TLS_KEY", tlsKey);
    put(environment, "KV_TLS_SERVER_NAME", tlsServerName);
    put(environment, "KV_USER", user);
    put(environment, "KV_PASSWORD_FILE", passwordFile);
  }

  private static void put(Map<String, String> environment, String name, @Nullable Object value) {
    if (value != null) {
      environment.put(name, value.toString());
    }
  }

  boolean usesTls() {
    return tlsCa != null;
  }

  @Nullable String tlsServerName() {
    return tlsServerName;
  }

  Clients.@Nullable User user() {
    return user == null || user.isEmpty()
        ? null
        : new Clients.User(user.replace("\\:", ":"), passwordFile);
  }

  /** The user of the login, else that of the client certificate; empty if there is neither. */
  String userName() {
    Clients.User login = user();
    if (login != null || tlsCert == null) {
      return login == null ? "" : login.name();
    }
    try {
      X509Certificate certificate = Pem.read(tlsCert).certificates().get(0);
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (name.get(1) instanceof String uri && uri.startsWith("raftkv://")) {
          // Operators and nodes are not subject to a user's permissions.
          return uri.contains("/client/") ? uri.substring(uri.lastIndexOf('/') + 1) : "";
        }
      }
      return new LdapName(certificate.getSubjectX500Principal().getName())
          .getRdns().stream()
              .filter(part -> part.getType().equals("CN"))
              .map(part -> part.getValue().toString())
              .findFirst()
              .orElse("");
    } catch (PemException | CertificateParsingException | InvalidNameException unusable) {
      throw new UsageError("--tls-cert: " + unusable.getMessage());
    }
  }

  ClientConfig secure(ClientConfig config) {
    if (tlsCa != null) {
      return config.withTls(new TlsConfig(tlsCa, tlsCert, tlsKey));
    }
    if (tlsCert != null || tlsKey != null) {
      throw new UsageError("--tls-cert and --tls-key require --tls-ca, the nodes' CA certificate");
    }
    if (tlsServerName != null) {
      throw new UsageError("--tls-server-name requires --tls-ca, the nodes' CA certificate");
    }
    return config;
  }
}
