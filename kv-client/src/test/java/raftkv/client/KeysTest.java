package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Binary keys as strings. */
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
}
