package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.util.HexFormat;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.client.session.Outcome;
import raftkv.proto.kv.v1.DeleteRangeRequest;

/** Binary keys as strings, and what nodes of earlier releases make of them. */
class KeysTest {
  private static final String BINARY = Keys.of(new byte[] {(byte) 0xff});

  /** Truncated, overlong and surrogate sequences, and U+10080, whose second half is U+DC80. */
  @ParameterizedTest
  @ValueSource(strings = {"", "00", "c3", "c3a9", "c080", "edb280", "f0908280", "f090828080", "3f"})
  void bytesSurviveTheRoundTrip(String hex) {
    checkRoundTrip(HexFormat.of().parseHex(hex));
  }

  @Test
  void randomBytesSurviveTheRoundTrip() {
    Random random = new Random(1);
    for (int i = 0; i < 5_000; i++) {
      byte[] bytes = new byte[random.nextInt(8)];
      random.nextBytes(bytes);
      checkRoundTrip(bytes);
    }
  }

  private static void checkRoundTrip(byte[] bytes) {
    String key = Keys.of(bytes);

    assertThat(Keys.toBytes(key)).isEqualTo(bytes);
    assertThat(Keys.isBinary(key)).isNotEqualTo(ByteString.copyFrom(bytes).isValidUtf8());
  }

  @Test
  void permissionHasTheExactBytes() {
    Permission permission = Permission.of(Permission.Access.READ, KeyRange.prefix("a" + BINARY));

    assertThat(permission.key()).isEqualTo(ByteString.fromHex("61ff"));
    assertThat(permission.rangeEnd()).isEqualTo(ByteString.fromHex("62"));
  }

  /** With only its text bound, an earlier release would delete everything from "a" on. */
  @Test
  void earlierReleaseSeesAnInvertedRange() {
    DeleteRangeRequest request =
        Writes.deleteRange(KeyRange.between("a", "a" + BINARY), WriteOptions.DEFAULT)
            .encode()
            .apply(SessionFields.NONE);

    assertThat(request.getFrom()).isGreaterThan(request.getTo());
    assertThat(request.getTo()).isNotEmpty();
  }

  @Test
  void rejectionByAnEarlierReleaseNamesTheCause() {
    Txn nested = Txn.of(TxnOperation.txn(Txn.of(TxnOperation.put(BINARY, "v"))));
    KvException put = rejected("KEY_EMPTY", client -> client.put(BINARY, "v"));
    KvException txn = rejected("KEY_EMPTY", client -> client.txn(nested));
    KvException count = rejected("RANGE_INVALID", client -> client.count(BINARY, ReadMode.STALE));

    assertThat(new KvException[] {put, txn, count})
        .allSatisfy(
            failure -> {
              assertThat(failure.reason()).isEqualTo(KvException.LEVEL_TOO_LOW);
              assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
              assertThat(failure).hasMessageContaining("does not support binary keys");
            });
  }

  @Test
  void callersOwnMistakeKeepsItsReason() {
    Txn withEmptyKey = Txn.of(TxnOperation.put(BINARY, "v"), TxnOperation.put("", "v"));
    KeyRange inverted = KeyRange.between(BINARY, "a");

    assertThat(rejected("KEY_EMPTY", client -> client.txn(withEmptyKey)).reason())
        .isEqualTo("KEY_EMPTY");
    assertThat(rejected("RANGE_INVALID", client -> client.deleteRange(inverted)).reason())
        .isEqualTo("RANGE_INVALID");
  }

  private static KvException rejected(String reason, Consumer<KvClient> call) {
    try (Fixture fixture = new Fixture()) {
      fixture.cluster().node(1).next(Fixture.refuse(Code.INVALID_ARGUMENT, reason, "NOT_APPLIED"));
      KvClient client = fixture.clientForOneRound(1);
      return fixture.failureOf(() -> call.accept(client));
    }
  }
}
