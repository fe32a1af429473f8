package raftkv.server;

import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.tls.Subjects;

/**
 * Warns about clients whose certificates expire soon. Many clients read theirs only when they
 * start, so a renewed file does not show that they will go on working. Owned by the loop.
 */
final class ExpiringClients {
  static final int MAX_TRACKED = 1_024;

  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long NOTICE_MILLIS = TimeUnit.DAYS.toMillis(30);
  private static final long REPEAT_MILLIS = TimeUnit.DAYS.toMillis(1);

  /** Long enough for an alert about a command that has connected only briefly. */
  private static final long COUNTED_MILLIS = TimeUnit.HOURS.toMillis(1);

  private final Map<X509Certificate, Use> expiring = new HashMap<>();

  private record Use(long seenMillis, long warnedMillis) {}

  /** Takes the certificates that were in use since the last check. */
  void check(Collection<X509Certificate> used, long nowMillis) {
    for (X509Certificate certificate : used) {
      if (expiresSoon(certificate, nowMillis)) {
        note(certificate, nowMillis);
      }
    }
    expiring.values().removeIf(use -> Math.abs(nowMillis - use.seenMillis) >= COUNTED_MILLIS);
  }

  /** Short-lived certificates are renewed automatically, with far less than 30 days left. */
  private static boolean expiresSoon(X509Certificate certificate, long nowMillis) {
    long endMillis = endMillis(certificate);
    long validMillis = endMillis - certificate.getNotBefore().toInstant().toEpochMilli();
    return endMillis - nowMillis < Math.min(NOTICE_MILLIS, validMillis / 10);
  }

  private static long endMillis(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant().toEpochMilli();
  }

  private void note(X509Certificate certificate, long nowMillis) {
    Use last = expiring.get(certificate);
    if (last != null && nowMillis - last.warnedMillis < REPEAT_MILLIS) {
      expiring.put(certificate, new Use(nowMillis, last.warnedMillis));
    } else if (last != null || expiring.size() < MAX_TRACKED) {
      expiring.put(certificate, new Use(nowMillis, nowMillis));
      LOG.warn(
          "the certificate of the client {} ends in {} days, on {}: renew it, and restart a client that does not reload it",
          Subjects.holder(certificate),
          Math.max(0, TimeUnit.MILLISECONDS.toDays(endMillis(certificate) - nowMillis)),
          certificate.getNotAfter().toInstant());
    }
  }

  /** The number of such certificates that were used in the last hour. */
  int count() {
    return expiring.size();
  }
}
