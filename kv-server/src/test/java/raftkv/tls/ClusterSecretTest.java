package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
  void sizeIsBounded() throws Exception {
    String largest = "s".repeat(ClusterSecret.MAX_FILE_BYTES);

    assertThat(read(largest).sign(MESSAGE)).hasSize(32);
    assertThatThrownBy(() -> read(largest + "s")).hasMessageContaining("limit of 4 KiB");
  }

  private ClusterSecret read(String text) throws Exception {
    return ClusterSecret.read(Files.writeString(directory.resolve("secret"), text));
  }
}
