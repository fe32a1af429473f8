package raftkv.s3;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.hc.client5.http.auth.AuthScope;
import org.apache.hc.client5.http.auth.CredentialsProvider;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.impl.auth.BasicCredentialsProvider;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a request's proxy by {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code NO_PROXY}, as the
 * AWS CLI does, or else by Java's system properties. The SDK alone would use one variable for both
 * schemes, and would not match {@code NO_PROXY} against subdomains.
 */
final class Proxies extends SystemDefaultRoutePlanner {
  private final Map<String, HttpHost> byScheme = new HashMap<>();
  private final BasicCredentialsProvider passwords = new BasicCredentialsProvider();
  private final List<String> exempt;

  /**
   * Reads the variables.
   *
   * @throws IllegalArgumentException without the value, which may contain a password
   */
  Proxies(Variables variables) {
    super(null);
    for (String scheme : List.of("http", "https")) {
      String name = scheme.toUpperCase(Locale.ROOT) + "_PROXY";
      String value = variables.first(name.toLowerCase(Locale.ROOT), name);
      if (!value.isEmpty()) {
        add(scheme, parse(name, value));
      }
    }
    String list = variables.first("no_proxy", "NO_PROXY").toLowerCase(Locale.ROOT);
    exempt = Arrays.stream(list.split(",")).map(e -> e.strip().replaceFirst("^\\.", "")).toList();
  }

  private static URI parse(String name, String value) {
    String problem = name + " must have the form http://[USER:PASSWORD@]HOST:PORT";
    try {
      URI url = new URI(value.contains("://") ? value : "http://" + value);
      if (url.getHost() == null || !url.getScheme().matches("https?")) {
        throw new IllegalArgumentException(problem);
      }
      return url;
    } catch (URISyntaxException invalid) {
      throw new IllegalArgumentException(problem);
    }
  }

  private void add(String scheme, URI url) {
    int usualPort = url.getScheme().equals("https") ? 443 : 80;
    HttpHost proxy =
        new HttpHost(url.getScheme(), url.getHost(), url.getPort() < 0 ? usualPort : url.getPort());
    byScheme.put(scheme, proxy);
    if (url.getUserInfo() != null) {
      String[] parts = url.getUserInfo().split(":", 2);
      char[] password = (parts.length > 1 ? parts[1] : "").toCharArray();
      passwords.setCredentials(
          new AuthScope(proxy), new UsernamePasswordCredentials(parts[0], password));
    }
  }

  CredentialsProvider passwords() {
    return passwords;
  }

  @Override
  protected @Nullable HttpHost determineProxy(HttpHost target, HttpContext context)
      throws HttpException {
    HttpHost proxy = byScheme.get(target.getSchemeName());
    if (proxy == null) {
      return super.determineProxy(target, context);
    }
    String host = "." + target.getHostName().toLowerCase(Locale.ROOT);
    String withPort = host + ":" + target.getPort();
    boolean isExempt =
        exempt.stream()
            .anyMatch(e -> e.equals("*") || host.endsWith("." + e) || withPort.endsWith("." + e));
    return isExempt ? null : proxy;
  }
}
