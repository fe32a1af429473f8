package raftkv.ports;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogFilesTest {
  private final LogFiles files = new LogFiles(100, new long[] {10, 20, 30, 40});

  @Test
  void countsTheFilesThatAreNeededAfterASnapshot() {
    assertThat(files.bytes()).isEqualTo(400);
    assertThat(files.bytesAfter(0)).isEqualTo(400);
    assertThat(files.bytesAfter(19)).isEqualTo(400);
    assertThat(files.bytesAfter(20)).isEqualTo(300);
    assertThat(files.bytesAfter(39)).isEqualTo(200);
    assertThat(files.bytesAfter(1_000)).isEqualTo(100);
  }

  @Test
  void keepsAtMostTheGivenBytesBeforeASnapshot() {
    assertThat(files.baseFor(45, 0)).isEqualTo(40);
    assertThat(files.baseFor(45, 99)).isEqualTo(40);
    assertThat(files.baseFor(45, 100)).isEqualTo(30);
    assertThat(files.baseFor(30, 100)).isEqualTo(20);
    assertThat(files.baseFor(45, Long.MAX_VALUE)).isEqualTo(10);
    assertThat(files.baseFor(5, 0)).as("never after the snapshot's index").isEqualTo(5);
  }

  /** The log was truncated at 15 while the third file was written, and continued in the fourth. */
  @Test
  void allowsALaterFileToBeginAtALowerIndexAfterATruncation() {
    LogFiles cut = new LogFiles(100, new long[] {10, 20, 30, 16});

    assertThat(cut.bytesAfter(18)).isEqualTo(100);
    assertThat(cut.baseFor(18, 100)).isEqualTo(18);
    assertThat(cut.baseFor(18, 300)).isEqualTo(10);
  }
}
