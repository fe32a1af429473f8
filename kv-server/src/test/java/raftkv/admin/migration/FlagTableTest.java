package raftkv.admin.migration;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FlagTableTest {
  @Test
  void guideHasTheSameTable() throws IOException {
    List<String> documented =
        Files.readAllLines(Path.of("../docs/migrate.md")).stream()
            .dropWhile(line -> !line.startsWith("| etcd's flag |"))
            .takeWhile(line -> line.startsWith("|"))
            .skip(2)
            .map(line -> line.replace("`, `", " ").replace("`", ""))
            .toList();

    assertThat(documented)
        .isEqualTo(
            EtcdFlags.TABLE.stream()
                .map(row -> "| " + row.flags() + " | " + row.advice() + " |")
                .toList());
  }
}
