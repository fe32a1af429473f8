package raftkv.service.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthState;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Permission;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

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
            "access":"READ"},"outcome":"UNKNOWN"}\
            """,
            "response");
  }

  private void delete(String user, long index) {
    RangeDeletion.Range range = new RangeDeletion.Range(KeyRange.ALL, 2L);
    log.deleted(
        new AuditLog.Subject("m", user, "::1"),
        new RangeDeletion(List.of(range), index, Refusal.Fate.APPLIED));
  }

  @Test
  void floodOfDeletionsIsSummarizedAndHidesNoOtherUser() {
    for (int index = 1; index <= 2_000; index++) {
      delete("flood", index);
      loop.drainWorker();
    }
    int listed = lines.size();
    assertThat(String.join("", lines).length())
        .isCloseTo(AuditLog.DELETION_BYTES_PER_USER, within(200));
    delete("ann", 2_001);
    loop.advance(AuditLog.WINDOW_NANOS);
    loop.advance(AuditLog.DELETION_WINDOW_NANOS);
    delete("flood", 2_002);
    loop.drainWorker();

    assertThat(lines).hasSize(listed + 3);
    assertThat(lines.get(listed)).contains("\"user\":\"ann\"", "\"index\":2001");
    assertThat(lines.get(listed + 1))
        .contains("\"event\":\"delete_summary\"", "\"user\":\"flood\"")
        .endsWith(
            "\"requests\":%d,\"deleted\":%d,\"first_index\":%d,\"last_index\":2000}"
                .formatted(2_000 - listed, 2 * (2_000 - listed), listed + 1));
    assertThat(lines.get(listed + 2)).contains("\"index\":2002");
  }

  @Test
  void deletionsDoNotPileUpBehindAStalledDisk() {
    for (int index = 1; index <= 4_000; index++) {
      delete("user" + index % 10, index);
    }
    loop.advance(10 * AuditLog.WINDOW_NANOS);
    loop.drainWorker();
    assertThat(String.join("", lines).length()).isCloseTo(AuditLog.MAX_QUEUED_BYTES, within(200));
    assertThat(lines).noneMatch(line -> line.contains("delete_summary"));

    loop.advance(AuditLog.WINDOW_NANOS);
    loop.drainWorker();

    assertThat(lines).filteredOn(line -> line.contains("delete_summary")).hasSize(10);
  }

  @Test
  void deletionWithAnUnknownOutcomeNamesTheRangesOfBothBranches() {
    List<TxnStep> steps = Collections.nCopies(10, new TxnStep.Remove(KeyRange.ALL, false));
    Txn txn = new Txn(null, new TxnBranches(List.of(), steps, steps));
    Refusal timeout = Refusal.unknown(Refusal.Cause.LINK_LOST, false);

    assertThat(RangeDeletion.of(txn, Outcome.refused(Refusal.overloaded("x")))).isNull();
    log.deleted(
        new AuditLog.Subject("m", "ann", "::1"),
        Objects.requireNonNull(RangeDeletion.of(txn, Outcome.refused(timeout))));
    loop.drainWorker();

    assertThat(lines.get(0))
        .endsWith(
            "{\"key\":\"\",\"range_end\":\"\\u0000\"}],\"more_ranges\":4,\"outcome\":\"UNKNOWN\"}");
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
