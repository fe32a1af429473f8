package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterSecretTest {
  private static final String OLD = "o".repeat(32);
  private static final String NEW = "n".repeat(32);
  private static final byte[] MESSAGE = {1, 2, 3};

  @TempDir Path directory;

  @Test
  void firstSecretSignsAndBothVerify() throws Exception {
    ClusterSecret both = read(" " + NEW + "\r\n\n" + OLD + "\n");

    assertThat(both.sign(MESSAGE)).isEqualTo(read(NEW).sign(MESSAGE));
    assertThat(both.verifies(MESSAGE, read(OLD).sign(MESSAGE))).isTrue();
    assertThat(read(OLD).verifies(MESSAGE, both.sign(MESSAGE))).isFalse();
    assertThat(both.verifies(MESSAGE, new byte[0])).isFalse();
  }

  @Test
  void weakOrMalformedFileIsRefusedWithoutQuotingIt() {
    for (String text :
        List.of("", OLD.substring(1), OLD + " x", OLD + "\u00e9", (OLD + "\n").repeat(3))) {
      assertThatThrownBy(() -> read(text))
          .hasMessageContaining("one or two lines of at least 32")
          .hasMessageNotContaining("oooooooo");
    }
  }

  @Test
  void encodingDoesNotChangeTheSecrets() throws Exception {
    for (String encoding : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      byte[] twoFiles =
          ("\ufeff" + NEW + "\r\n\ufeff" + OLD + "\r\n").getBytes(Charset.forName(encoding));
      ClusterSecret both = ClusterSecret.read(Files.write(directory.resolve("both"), twoFiles));

      assertThat(both.sign(MESSAGE)).isEqualTo(read(NEW).sign(MESSAGE));
      assertThat(both.verifies(MESSAGE, read(OLD).sign(MESSAGE))).isTrue();
    }
  }

  @Test
  void refusalNamesTheCause() {
    String full = OLD + OLD + "\n";
    Map.of(
            full + "x".repeat(24),
            "looks wrapped at 64 columns",
            full + full + NEW,
            "looks wrapped at 64 columns",
            "x".repeat(76) + "\n" + "x".repeat(12),
            "looks wrapped at 76 columns",
            OLD + "\n\nshort",
            "line 3 has only 5 characters",
            OLD + " x",
            "line 1 contains a space",
            OLD + "\u00e9",
            "line 1 is not printable ASCII",
            (OLD + "\n").repeat(3),
            "it has 3 lines",
            "\n",
            "it is empty")
        .forEach((text, cause) -> assertThatThrownBy(() -> read(text)).hasMessageContaining(cause));
  }

  /** Released nodes read the output of 'openssl rand -base64 96' this way. */
  @Test
  void wrappedLinesOfSufficientLengthRemainTwoSecrets() throws Exception {
    ClusterSecret wrapped = read(NEW + NEW + "\n" + OLD + OLD + "\n");

    assertThat(wrapped.sign(MESSAGE)).isEqualTo(read(NEW + NEW).sign(MESSAGE));
    assertThat(wrapped.verifies(MESSAGE, read(OLD + OLD).sign(MESSAGE))).isTrue();
  }

  @Test
  void sizeIsBounded() throws Exception {
    String largest = "s".repeat(ClusterSecret.MAX_FILE_BYTES);

    assertThat(read(largest).sign(MESSAGE)).hasSize(32);
    assertThatThrownBy(() -> read(largest + "s")).hasMessageContaining("limit of 4 KiB");
  }

  private ClusterSecret read(String text) throws Exception {
    return ClusterSecret.read(Files.writeString(directory.resolve("secret"), text));
  }
}
