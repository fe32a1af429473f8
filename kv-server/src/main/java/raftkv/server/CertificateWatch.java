package raftkv.server;

import java.security.cert.X509Certificate;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.tls.NodeCertificate;
import raftkv.tls.Subjects;
import raftkv.tls.TlsFault;

/**
 * Reads this node's certificate again, so that a new one is used without a restart. Files that do
 * not fit together change nothing. Warns before the certificate ends. Owned by one worker.
 */
final class CertificateWatch {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final int EARLY_DAYS = 30;
  private static final int LATE_DAYS = 7;

  private final Source files;
  private final Consumer<NodeCertificate> user;
  private final LongSupplier wallMillis;
  private NodeCertificate used;

  /** The last fault, and how often it was found in a row. */
  private String fault = "";

  private int faults;

  /** The threshold whose warning was logged last. */
  private int warnedDays = Integer.MAX_VALUE;

  /** Reads and checks this node's files. */
  interface Source {
    NodeCertificate read() throws TlsFault;
  }

  /**
   * Creates the watch.
   *
   * @param used the certificate that was read at the start
   * @param user gets each new one
   */
  CertificateWatch(
      Source files, NodeCertificate used, Consumer<NodeCertificate> user, LongSupplier wallMillis) {
    this.files = files;
    this.used = used;
    this.user = user;
    this.wallMillis = wallMillis;
  }

  /** Reads the files, and passes on what they hold if it is new and fits together. */
  void check() {
    try {
      NodeCertificate found = files.read();
      if (found.isExternal() != used.isExternal()) {
        // The mode decides who is a member, an operator or a user.
        report("a change to or from raftkv:// certificates needs a restart");
      } else if (found.equals(used)) {
        fault = "";
      } else {
        fault = "";
        user.accept(found);
        used = found;
        warnedDays = Integer.MAX_VALUE;
        LOG.info("uses a new certificate, which expires on {}", used.end());
      }
    } catch (TlsFault wrong) {
      report(wrong.sentence());
    }
    warnOfEnd();
  }

  /**
   * Logs a fault when it is found for the second time: certificate and key are two files, and may
   * just be replaced.
   */
  private void report(String sentence) {
    faults = sentence.equals(fault) ? faults + 1 : 1;
    fault = sentence;
    if (faults == 2) {
      LOG.warn(
          "goes on with its old certificate, which expires on {}; the reload failed: {}",
          used.end(),
          sentence);
    }
  }

  private void warnOfEnd() {
    long days = TimeUnit.MILLISECONDS.toDays(used.end().toEpochMilli() - wallMillis.getAsLong());
    int threshold = days <= LATE_DAYS ? LATE_DAYS : EARLY_DAYS;
    if (days <= EARLY_DAYS && threshold < warnedDays) {
      warnedDays = threshold;
      X509Certificate first = used.firstToExpire();
      LOG.warn(
          "the certificate of this node ends in {} days, on {}: renew {} before it expires",
          days,
          used.end(),
          first.equals(used.chain().get(0)) ? "it" : "its CA '" + Subjects.holder(first) + "'");
    }
  }
}
