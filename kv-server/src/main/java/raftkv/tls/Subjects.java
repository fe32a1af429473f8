package raftkv.tls;

import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import raftkv.identity.Identity;
import raftkv.pem.TrustedCas;

/** Reads the subject of a certificate. */
public final class Subjects {
  private Subjects() {}

  /** The holder of a certificate, for a log line: its URI if it has one, else its subject. */
  public static String holder(X509Certificate certificate) {
    Identity identity = Identity.of(certificate);
    return identity == null
        ? printable(certificate.getSubjectX500Principal())
        : identity.toString();
  }

  static String printable(X500Principal subject) {
    String name = TrustedCas.printable(subject.getName());
    return name.isEmpty() ? "a certificate without a subject" : name;
  }

  /** The subject's CN; null if it has none, an empty one or several. */
  static @Nullable String commonName(X500Principal subject) {
    List<Object> found = new ArrayList<>();
    try {
      for (Rdn part : new LdapName(subject.getName()).getRdns()) {
        Attribute names = part.toAttributes().get("CN");
        if (names != null) {
          found.addAll(Collections.list(names.getAll()));
        }
      }
    } catch (NamingException | IllegalArgumentException malformed) {
      return null;
    }
    return found.size() == 1 && found.get(0) instanceof String name && !name.isEmpty()
        ? name
        : null;
  }
}
