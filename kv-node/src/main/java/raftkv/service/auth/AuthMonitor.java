package raftkv.service.auth;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.state.KvStateMachine;

/** Logs when authentication is turned on or off, or found on at a start. Owned by the loop. */
public final class AuthMonitor {
  private static final Logger LOG = LogManager.getLogger("raftkv.auth");

  private final KvStateMachine machine;
  private final boolean requiresTls;
  private boolean enabled;

  /** Creates the monitor of a node that does or does not require TLS of its clients. */
  public AuthMonitor(KvStateMachine machine, boolean requiresTls) {
    this.machine = machine;
    this.requiresTls = requiresTls;
  }

  /** Runs after each change of the state. Returns false: it never has more to do. */
  public boolean onChange() {
    if (enabled != machine.isAuthEnabled()) {
      enabled = !enabled;
      report();
    }
    return false;
  }

  private void report() {
    if (!enabled) {
      LOG.warn("authentication is disabled: every client can read and write all keys");
      return;
    }
    LOG.info(
        "authentication is enabled; users with the root role: {}",
        AuditLog.ascii(ChangeDescription.roots(machine.auth())));
    if (!requiresTls) {
      LOG.warn(
          "authentication is enabled without TLS: anyone who can read the traffic can steal"
              + " passwords and tokens");
    }
  }
}
