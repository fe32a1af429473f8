package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.ErrorTableTest.FENCE;
import static raftkv.api.ErrorTableTest.assertRetry;
import static raftkv.api.ErrorTableTest.failure;
import static raftkv.api.ErrorTableTest.row;

import io.grpc.Status.Code;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.HashAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.proto.kv.v1.SnapshotRequest;
import raftkv.proto.kv.v1.StateHashRequest;
import raftkv.proto.kv.v1.TransferLeadershipRequest;
import raftkv.raft.NodeId;

/** The refusals of requests that only operators make. */
class OperatorErrorTableTest {
  private final ServiceFixture service = new ServiceFixture();

  @AfterEach
  void close() {
    service.close();
  }

  static Stream<Arguments> refusedHashes() {
    return Stream.of(
        row(Outcome.refused(Refusal.compacted(100, 5_000)), Code.OUT_OF_RANGE, "COMPACTED", -1),
        row(Outcome.refused(Refusal.futureIndex(9, 7)), Code.OUT_OF_RANGE, "FUTURE_INDEX", -1),
        row(Outcome.refused(FENCE.refusal()), Code.DATA_LOSS, "STATE_DIVERGED", -1),
        row(Outcome.refused(Refusal.notReady("stopping")), Code.UNAVAILABLE, "NOT_READY", 300),
        row(Outcome.refused(Refusal.overloaded("queue")), Code.UNAVAILABLE, "OVERLOADED", 100));
  }

  @ParameterizedTest
  @MethodSource("refusedHashes")
  void refusedStateHashNamesItsReason(
      Outcome<HashAnswer> answer, Code code, String reason, int retryMs) {
    service.requests.hashAnswer = answer;

    ServiceFixture.Seen seen =
        failure(() -> service.cluster.stateHash(StateHashRequest.getDefaultInstance()));

    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
    assertRetry(seen, retryMs);
  }

  @Test
  void compactedNamesOldestAndCurrentIndex() {
    service.requests.hashAnswer = Outcome.refused(Refusal.compacted(100, 5_000));

    ServiceFixture.Seen seen =
        failure(() -> service.cluster.stateHash(StateHashRequest.getDefaultInstance()));

    assertThat(seen.value("oldest_index")).isEqualTo("100");
    assertThat(seen.value("current_index")).isEqualTo("5000");
  }

  static Stream<Arguments> refusedTransfers() {
    return Stream.of(
        row(Outcome.refused(Refusal.notLeader()), Code.UNAVAILABLE, "NOT_LEADER", 0),
        row(Outcome.refused(Refusal.noTarget()), Code.FAILED_PRECONDITION, "NO_TARGET", -1),
        row(Outcome.refused(Refusal.transferFailed()), Code.UNAVAILABLE, "TRANSFER_FAILED", 300),
        row(Outcome.refused(Refusal.notReady("stopping")), Code.UNAVAILABLE, "NOT_READY", 300),
        row(Outcome.refused(Refusal.overloaded("queue")), Code.UNAVAILABLE, "OVERLOADED", 100));
  }

  static Stream<Arguments> refusedSnapshots() {
    return Stream.of(
        row(Outcome.refused(Refusal.notReady("forming")), Code.UNAVAILABLE, "NOT_READY", 300),
        row(Outcome.refused(Refusal.diskFull()), Code.RESOURCE_EXHAUSTED, "DISK_FULL", -1),
        row(Outcome.refused(FENCE.refusal()), Code.DATA_LOSS, "STATE_DIVERGED", -1),
        row(Outcome.refused(Refusal.overloaded("queue")), Code.UNAVAILABLE, "OVERLOADED", 100));
  }

  @ParameterizedTest
  @MethodSource("refusedSnapshots")
  void refusedSnapshotNamesItsReason(
      Outcome<SnapshotFile> outcome, Code code, String reason, int retryMs) {
    service.requests.snapshotOutcome = outcome;

    ServiceFixture.Seen seen =
        failure(() -> service.cluster.snapshot(SnapshotRequest.getDefaultInstance()));

    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
    assertRetry(seen, retryMs);
  }

  @ParameterizedTest
  @MethodSource("refusedTransfers")
  void refusedTransferNamesItsReason(
      Outcome<NodeId> outcome, Code code, String reason, int retryMs) {
    service.requests.transferOutcome = outcome;

    ServiceFixture.Seen seen =
        failure(() ->
            service.cluster.transferLeadership(TransferLeadershipRequest.getDefaultInstance()));

    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
    assertRetry(seen, retryMs);
  }
}
