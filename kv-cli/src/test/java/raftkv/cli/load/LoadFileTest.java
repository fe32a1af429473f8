package raftkv.cli.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no file modes")
class LoadFileTest {
  @Test
  void onlyTheOwnerMayReadTheTemporaryCopyOfStdin() throws IOException {
    Path copy = LoadFile.copyOf(new ByteArrayInputStream(new byte[] {'k'}));

    assertThat(copy).hasContent("k");
    assertThat(Files.getPosixFilePermissions(copy))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }
}
