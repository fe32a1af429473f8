package raftkv.service.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthState;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.Permission;

class AuditLogTest {
  private final ManualLoop loop = new ManualLoop();
  private final List<String> lines = new ArrayList<>();
  private final AuditLog log = new AuditLog(loop, loop.worker::add, lines::add, () -> 1_000);

  @Test
  void changeIsOneAsciiLineThatPrecedesTheResponse() {
    Bytes key = Bytes.wrap(new byte[] {'k', (byte) 0xff});
    AuthChange grant =
        new AuthChange.GrantPermission(
            "r\n\"\u202e", new Permission(key, Bytes.EMPTY, Access.READ));

    log.changed(
        new AuditLog.Subject("m", "root", "::1"),
        grant,
        Refusal.Fate.UNKNOWN,
        AuthState.NONE,
        () -> lines.add("response"));
    loop.drainWorker();

    assertThat(lines)
        .containsExactly(
            """
            {"time":"1970-01-01T00:00:01Z","event":"change","method":"m","user":"root",\
            "address":"::1","request":{"role":"r\\n\\"\\u202e","key":"k\\u00ff","range_end":"",\
            "access":"READ"},"outcome":"UNKNOWN"}""",
            "response");
  }

  @Test
  void refusalsAreLimitedInRateAndLengthAndTheRestAreCounted() {
    AuditLog.Subject subject = new AuditLog.Subject("m", "x".repeat(10_000), "::1");
    for (int i = 0; i < 25; i++) {
      log.refused(subject, "LOGIN_FAILED");
    }
    loop.advance(AuditLog.WINDOW_NANOS);
    log.refused(subject, "LOGIN_FAILED");
    loop.drainWorker();

    assertThat(lines).hasSize(11).allMatch(line -> line.length() < 250);
    assertThat(lines.get(10)).endsWith("\"reason\":\"LOGIN_FAILED\",\"suppressed\":15}");
  }
}
