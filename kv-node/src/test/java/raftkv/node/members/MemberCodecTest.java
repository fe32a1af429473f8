package raftkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;

final class MemberCodecTest {
  private static final NodeId LAST = new NodeId(NodeId.MAX);

  static Stream<Operation> operations() {
    Stream<Operation> changes =
        Stream.of(
                new MemberRequest.Add(LAST, "kv4:9001", true, false),
                new MemberRequest.Add(null, "[::1]:9001", false, true),
                new MemberRequest.Remove(LAST),
                new MemberRequest.Replace(LAST, "größer:1"),
                new MemberRequest.Update(LAST, "kv4:9001"),
                new MemberRequest.Promote(LAST, true))
            .map(change -> new Operation.Change(change, MemberRequest.UNCONDITIONAL));
    return Stream.concat(
        changes,
        Stream.of(
            new Operation.ListMembers(),
            new Operation.Join(LAST, "kv4:9001", true, false, new Incarnation(-1, 2), 1L << 40)));
  }

  @ParameterizedTest
  @MethodSource("operations")
  void aRequestSurvivesAndEveryOtherLengthIsRejected(Operation operation) {
    MemberCodec.Request request = new MemberCodec.Request(operation, 5_000_000_000L);
    Bytes encoded = MemberCodec.encode(request);

    assertThat(MemberCodec.decodeRequest(encoded)).isEqualTo(request);
    assertOtherLengthsRejected(encoded, MemberCodec::decodeRequest);
  }

  @Test
  void aRefusalKeepsItsFateFieldAndDetails() {
    Refusal refusal = MemberRefusals.unknown(Refusal.Cause.DEADLINE, true).withField("node_id");
    Outcome<MemberResult> outcome = Outcome.refused(refusal);
    JoinResponse response = new JoinResponse(true, refusal);

    assertThat(MemberCodec.decodeOutcome(MemberCodec.encode(outcome))).isEqualTo(outcome);
    assertThat(MemberCodec.decodeJoinResponse(MemberCodec.encode(response))).isEqualTo(response);
    assertOtherLengthsRejected(MemberCodec.encode(response), MemberCodec::decodeJoinResponse);
  }

  @Test
  void aResultSurvives() {
    Outcome<MemberResult> outcome = result(2, "kv4:9001", "catching up");

    assertThat(MemberCodec.decodeOutcome(MemberCodec.encode(outcome))).isEqualTo(outcome);
    assertOtherLengthsRejected(MemberCodec.encode(outcome), MemberCodec::decodeOutcome);
  }

  @Test
  void theLargestListFitsTheTransportWithItsAddressesIntact() {
    String address = "a".repeat(Roster.MAX_ADDRESS_BYTES);

    Bytes encoded = MemberCodec.encode(result(NodeId.MAX, address, "x".repeat(100_000)));

    assertThat(encoded.length()).isLessThanOrEqualTo(Transport.MAX_MEMBER_REQUEST_BYTES);
    assertThat(Objects.requireNonNull(MemberCodec.decodeOutcome(encoded)).get().list().members())
        .hasSize(NodeId.MAX)
        .allMatch(member -> member.address().equals(address));
  }

  @Test
  void rejectsAnUnknownFormatAnUnknownOperationAndNodeZero() {
    Operation remove = new Operation.Change(new MemberRequest.Remove(LAST), 0);
    Bytes encoded = MemberCodec.encode(new MemberCodec.Request(remove, 0));

    for (int offset : new int[] {0, 1 + Long.BYTES, 2 + Long.BYTES}) {
      byte[] damaged = encoded.toByteArray();
      damaged[offset] = 0;
      assertThat(MemberCodec.decodeRequest(Bytes.wrap(damaged))).as("byte %d", offset).isNull();
    }
  }

  private static Outcome<MemberResult> result(int size, String address, String text) {
    MemberProgress progress = new MemberProgress(-1, true, 3, 4, text);
    List<MemberStatus> members =
        IntStream.rangeClosed(1, size)
            .mapToObj(id ->
                new MemberStatus(
                    new NodeId(id),
                    id == 1,
                    text,
                    5,
                    6,
                    id > 1,
                    address,
                    MemberRole.REPLICA,
                    progress))
            .toList();
    ConfigurationStatus configuration = new ConfigurationStatus(812, size, -1, text, List.of(LAST));
    return Outcome.of(new MemberResult(LAST, true, new MemberList(configuration, members)));
  }

  private static void assertOtherLengthsRejected(
      Bytes encoded, Function<Bytes, @Nullable Object> decode) {
    for (int length = 0; length <= encoded.length() + 1; length++) {
      Bytes resized = Bytes.wrap(Arrays.copyOf(encoded.toByteArray(), length));
      assertThat(decode.apply(resized) != null)
          .as("length %d", length)
          .isEqualTo(length == encoded.length());
    }
  }
}
