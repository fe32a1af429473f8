package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.DiskFile;
import raftkv.ports.TokenExpiries;

class TokenFileTest {
  private final MemoryDisk disk = new MemoryDisk();
  private final List<Runnable> tasks = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final TokenFile file = new TokenFile(disk, tasks::add, warnings::add);
  private long now;

  private TokenExpiries read() {
    return file.read(Duration.ofSeconds(1), () -> now);
  }

  @Test
  void aFullTableIsStoredAndTakesNewTokensOnceOthersHaveExpired() {
    TokenExpiries table = read();
    for (int i = 0; i < 10 * TokenExpiries.MAX_ENTRIES; i++) {
      table.extend(new TokenExpiries.Id(0, i), 100);
    }
    table.extend(new TokenExpiries.Id(0, 0), 200);
    assertThat(table.takeOverflowed()).isTrue();
    file.write(table.encode());
    tasks.forEach(Runnable::run);

    TokenExpiries again = read();
    assertThat(again.size()).isEqualTo(TokenExpiries.MAX_ENTRIES);
    now = 100;
    again.dropExpired();
    again.extend(new TokenExpiries.Id(1, 1), 300);
    assertThat(again.size()).isEqualTo(2);
    assertThat(again.expiryOf(new TokenExpiries.Id(0, 0))).isEqualTo(200);
  }

  @Test
  void onlyTheNewestTableWaitsForASlowDisk() {
    TokenExpiries table = read();
    for (int i = 1; i <= 3; i++) {
      table.extend(new TokenExpiries.Id(0, 0), i);
      file.write(table.encode());
    }

    assertThat(tasks).hasSize(1).allSatisfy(Runnable::run);
    assertThat(read().expiryOf(new TokenExpiries.Id(0, 0))).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20, 27, 28})
  void aDamagedFileIsIgnored(int offset) throws IOException {
    TokenExpiries table = read();
    table.extend(new TokenExpiries.Id(0, 0), 100);
    file.write(table.encode());
    tasks.forEach(Runnable::run);
    try (DiskFile stored = disk.open(TokenFile.NAME)) {
      stored.write(new ByteBuffer[] {ByteBuffer.wrap(new byte[] {42})}, offset);
    }

    assertThat(read().size()).isZero();
    assertThat(warnings).singleElement().asString().contains("tokens is ignored", "damaged");
  }
}
