package raftkv.pem;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies a CA's name constraints (RFC 5280, 4.2.1.10) to subject alternative names, as Go does.
 * The JDK's own check would also apply DNS constraints to the CN, which names a user here.
 */
final class NameConstraints {
  static final String EXTENSION = "2.5.29.30";

  private static final String ALTERNATIVE_NAMES = "2.5.29.17";
  private static final int PERMITTED = 0xa0;
  private static final int EXCLUDED = 0xa1;

  private static final int EMAIL = 0x81;
  private static final int DNS_NAME = 0x82;
  private static final int URI_NAME = 0x86;
  private static final int IP_ADDRESS = 0x87;
  private static final Set<Integer> SUPPORTED = Set.of(EMAIL, DNS_NAME, URI_NAME, IP_ADDRESS);

  private NameConstraints() {}

  /**
   * Why the CA does not allow a name in the certificates below it, or null.
   *
   * @param isTrusted false for an intermediate, whose other kinds of constraints the JDK enforces
   */
  static @Nullable String violation(
      X509Certificate ca, List<X509Certificate> below, boolean isTrusted) {
    if (ca.getExtensionValue(EXTENSION) == null) {
      return null;
    }
    try {
      List<Der> permitted = subtrees(ca, PERMITTED);
      List<Der> excluded = subtrees(ca, EXCLUDED);
      if (isTrusted
          && ca.getCriticalExtensionOIDs().contains(EXTENSION)
          && !(permitted.stream().allMatch(NameConstraints::isSupported)
              && excluded.stream().allMatch(NameConstraints::isSupported))) {
        return "has critical name constraints other than DNS, IP, email and URI";
      }
      return below.stream()
          .flatMap(certificate -> elements(certificate, ALTERNATIVE_NAMES).stream())
          .filter(name -> isSupported(name) && !isAllowed(name, permitted, excluded))
          .map(name -> "has name constraints that do not allow " + describe(name))
          .findFirst()
          .orElse(null);
    } catch (IllegalArgumentException malformed) {
      return "has name constraints that cannot be checked: " + malformed.getMessage();
    }
  }

  private static boolean isSupported(Der name) {
    return SUPPORTED.contains(name.tag());
  }

  /** The elements of an extension whose value is a sequence; none if it is absent. */
  private static List<Der> elements(X509Certificate certificate, String extension) {
    byte[] value = certificate.getExtensionValue(extension);
    return value == null ? List.of() : Der.parse(Der.parse(value).content()).children();
  }

  private static List<Der> subtrees(X509Certificate ca, int tag) {
    return elements(ca, EXTENSION).stream()
        .filter(list -> list.tag() == tag)
        .flatMap(list -> list.children().stream())
        .map(subtree -> Der.parse(subtree.content()))
        .toList();
  }

  /** Constraints apply only to names of their own kind. */
  private static boolean isAllowed(Der name, List<Der> permitted, List<Der> excluded) {
    List<Der> allowed = permitted.stream().filter(base -> base.tag() == name.tag()).toList();
    return (allowed.isEmpty() || allowed.stream().anyMatch(base -> isWithin(name, base)))
        && excluded.stream()
            .filter(base -> base.tag() == name.tag())
            .noneMatch(base -> isWithin(name, base) || isWildcardFor(name, base));
  }

  private static boolean isWithin(Der name, Der base) {
    String text = text(name);
    String constraint = text(base);
    return switch (name.tag()) {
      case IP_ADDRESS -> isInNetwork(name.content(), base.content());
      case URI_NAME -> isInDomain(hostOf(text), constraint);
      case EMAIL ->
          constraint.contains("@")
              ? text.equals(constraint)
              : isInDomain(text.substring(text.lastIndexOf('@') + 1), constraint);
      default -> isInDomain(text, constraint);
    };
  }

  /** {@code *.example.com} would be valid for an excluded {@code db.example.com}. */
  private static boolean isWildcardFor(Der name, Der base) {
    return name.tag() == DNS_NAME && text(name).equals(text(base).replaceFirst("^[^.]+", "*"));
  }

  /** {@code example.com} includes its subdomains; {@code .example.com} includes only those. */
  private static boolean isInDomain(String host, String domain) {
    // Host name checks ignore a final dot, so it must not evade an exclusion.
    String name = host.replaceFirst("\\.$", "");
    return domain.isEmpty()
        || name.equals(domain)
        || name.endsWith(domain.startsWith(".") ? domain : "." + domain);
  }

  /** The network is an address followed by a mask. */
  private static boolean isInNetwork(byte[] address, byte[] network) {
    boolean matches = network.length == 2 * address.length;
    for (int i = 0; matches && i < address.length; i++) {
      matches = ((address[i] ^ network[i]) & network[address.length + i]) == 0;
    }
    return matches;
  }

  private static String hostOf(String uri) {
    String authority = Objects.requireNonNullElse(URI.create(uri).getAuthority(), "");
    String host = authority.replaceFirst(".*@", "").replaceFirst(":[0-9]*$", "");
    if (host.matches("[0-9.]*|\\[.*")) {
      throw new IllegalArgumentException(uri + " has no host name");
    }
    return host;
  }

  private static String text(Der name) {
    return new String(name.content(), StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT);
  }

  private static String describe(Der name) {
    try {
      return name.tag() == IP_ADDRESS
          ? InetAddress.getByAddress(name.content()).getHostAddress()
          : text(name);
    } catch (UnknownHostException wrongLength) {
      return "a malformed IP address";
    }
  }
}
