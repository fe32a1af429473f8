package raftkv.service.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import raftkv.raft.ClusterId;

class TokenTest {
  private static final Token.Claims CLAIMS =
      new Token.Claims(new ClusterId(1, -2), "j\u00fcrgen", 3, 4, 5);

  private final Hmac key = new Hmac(new byte[] {1});
  private final String text = Token.sign(CLAIMS, key);

  @Test
  void carriesItsClaimsUnderOneKey() {
    Token token = Token.parse(text);

    assertThat(token.claims).isEqualTo(CLAIMS);
    assertThat(token.isSignedBy(key)).isTrue();
    assertThat(token.isSignedBy(new Hmac(new byte[] {2}))).isFalse();
  }

  @Test
  void noChangedBitOrLengthPasses() {
    byte[] bytes = Base64.getUrlDecoder().decode(text);
    for (int bit = 0; bit < bytes.length * Byte.SIZE; bit++) {
      byte[] changed = bytes.clone();
      changed[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      assertThat(passes(changed)).as("bit %d", bit).isFalse();
    }
    for (int length = 0; length < bytes.length + 8; length++) {
      assertThat(passes(Arrays.copyOf(bytes, length))).isEqualTo(length == bytes.length);
    }
    assertThat(Token.parse("Basic cm9vdA==")).isNull();
  }

  private boolean passes(byte[] bytes) {
    Token token = Token.parse(Base64.getUrlEncoder().encodeToString(bytes));
    return token != null && token.isSignedBy(key);
  }
}
