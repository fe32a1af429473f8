package raftkv.service.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import raftkv.fuzz.Fuzzer;
import raftkv.raft.ClusterId;

/** No damage to a token crashes the parser, or changes what a valid token states. */
class TokenFuzzTest {

  private final Hmac key = new Hmac(new byte[Hmac.BYTES]);
  private final Fuzzer fuzzer = new Fuzzer(List.of("=", "A", "-", "+", " ", "\0", "\1", "root"));

  @Test
  void damagedTokenIsInvalidOrStatesTheSame() {
    Set<String> outcomes =
        fuzzer.run(
            20_000,
            () -> {
              String user = fuzzer.any(List.of("a", "ann", "rootless", "Zoë"));
              Token.Claims claims = new Token.Claims(new ClusterId(1, 2), user, 3, 4, 5);
              Token token = Token.parse(damaged(Token.sign(claims, key)));
              if (token == null) {
                return "malformed";
              } else if (!token.isSignedBy(key)) {
                return "forged";
              }
              assertThat(token.claims).isEqualTo(claims);
              return "unchanged";
            });

    assertThat(outcomes).contains("malformed", "forged", "unchanged");
  }

  /** Damages either the text, or the bytes that it encodes. */
  private String damaged(String token) {
    if (fuzzer.any(List.of(true, false))) {
      return new String(fuzzer.mutate(token.getBytes(ISO_8859_1)), ISO_8859_1);
    }
    return Base64.getUrlEncoder()
        .encodeToString(fuzzer.mutate(Base64.getUrlDecoder().decode(token)));
  }
}
