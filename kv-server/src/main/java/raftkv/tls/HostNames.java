package raftkv.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The hosts in a certificate's subject alternative names (RFC 9525). Unlike Java's own check, this
 * one works outside a handshake, and never falls back to the CN, which names a user here.
 *
 * @param names DNS names, whose first label may be {@code *}
 * @param addresses IP addresses
 */
record HostNames(List<String> names, List<String> addresses) {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final Pattern IPV4 = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,3}){3}");

  static HostNames of(X509Certificate certificate) {
    return new HostNames(namesOf(certificate, DNS_NAME), namesOf(certificate, IP_ADDRESS));
  }

  private static List<String> namesOf(X509Certificate certificate, int type) {
    try {
      Collection<List<?>> all = certificate.getSubjectAlternativeNames();
      return all == null
          ? List.of()
          : all.stream()
              .filter(name -> name.get(0).equals(type))
              .map(name -> String.valueOf(name.get(1)))
              .toList();
    } catch (CertificateParsingException malformed) {
      return List.of();
    }
  }

  boolean covers(String host) {
    if (host.contains(":")) {
      return coversIpv6(host);
    }
    if (IPV4.matcher(host).matches()) {
      return addresses.contains(host);
    }
    String exact = normalize(host);
    int dot = exact.indexOf('.');
    return names.stream()
        .map(HostNames::normalize)
        .anyMatch(
            name -> name.equals(exact) || (dot > 0 && name.equals("*" + exact.substring(dot))));
  }

  private boolean coversIpv6(String host) {
    try {
      // The brackets rule out a DNS lookup. Certificates have no zone.
      String literal = "[" + host.replaceFirst("%.*", "") + "]";
      return addresses.contains(InetAddress.getByName(literal).getHostAddress());
    } catch (UnknownHostException malformed) {
      return false;
    }
  }

  private static String normalize(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }

  /** All hosts, for an error message. */
  @Override
  public String toString() {
    List<String> all = new ArrayList<>(names);
    all.addAll(addresses);
    return all.isEmpty() ? "no host" : String.join(", ", all);
  }
}
