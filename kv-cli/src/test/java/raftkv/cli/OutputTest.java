package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.proto.kv.v1.ListRequest;

/** Output that cannot be written, and unexpected exceptions. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OutputTest {
  private static final String SENTENCE = "kv-cli: could not write all of the output\n";

  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  /** Fails like a full disk or a closed pipe. */
  private static final class FullStream extends OutputStream {
    @Override
    public void write(int one) throws IOException {
      throw new IOException("No space left on device");
    }
  }

  private static PrintStream full() {
    return new PrintStream(new FullStream(), false, StandardCharsets.UTF_8);
  }

  @Test
  void listEndsWhereItsOutputEnds() {
    for (int i = 0; i < 20; i++) {
      fixture.call("put", "k" + i, "v");
    }

    Call list = fixture.callInto(full(), "list", "--page-size", "2");

    assertThat(list.code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(list.err()).isEqualTo(SENTENCE);
    assertThat(laterPages()).as("at most the page that was read ahead").isLessThan(2);
  }

  @Test
  void listRequestsTheNextPageBeforeItPrintsButNoneBeyondItsLimit() {
    for (int i = 0; i < 8; i++) {
      fixture.call("put", "k" + i, "v");
    }
    OutputStream waitsForSecondPage =
        new OutputStream() {
          @Override
          public void write(int one) {
            await()
                .atMost(Duration.ofSeconds(20))
                .pollDelay(Duration.ZERO)
                .until(() -> laterPages() > 0);
          }
        };
    PrintStream out = new PrintStream(waitsForSecondPage, false, StandardCharsets.UTF_8);

    Call list = fixture.callInto(out, "list", "--page-size", "2", "--limit", "4");

    assertThat(list.code()).isEqualTo(ExitCode.DONE);
    assertThat(laterPages()).isOne();
  }

  private long laterPages() {
    return fixture.cluster().node(1).received().stream()
        .map(request -> request instanceof ListRequest list ? list.getPageToken() : "")
        .filter(token -> !token.isEmpty())
        .distinct()
        .count();
  }

  /** Commands such as {@code head -1} close the pipe early. */
  @ParameterizedTest
  @ValueSource(
      strings = {"list", "get k", "count", "status", "--help", "put --help", "member list"})
  void closedPipeIsNotAnError(String command) {
    fixture.call("put", "k", "two\nlines");

    Call call = fixture.callIntoPipe(full(), command.split(" "));

    assertThat(call.code()).isZero();
    assertThat(call.err().lines().filter(line -> !line.startsWith("Cluster health:"))).isEmpty();
  }

  @Test
  void exportAndWritesNeedTheirReader() {
    Call export = fixture.callIntoPipe(full(), "export");
    Call put = fixture.callIntoPipe(full(), "put", "k", "v");

    assertThat(export.code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(export.err()).isEqualTo(SENTENCE);
    assertThat(put.code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(put.err()).isEqualTo(SENTENCE);
  }

  /** The value is stored, but the caller does not see the result. */
  @Test
  void writeWhoseAnswerCannotBeWrittenIsUnknownToTheCaller() {
    Call put = fixture.callInto(full(), "put", "k", "v");

    assertThat(put.code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(put.err()).isEqualTo(SENTENCE);
    assertThat(fixture.cluster().store().applied()).hasSize(1);
  }

  /** The exit code 3 would say that nothing was changed. */
  @ParameterizedTest
  @CsvSource({"upgrade finish, 4", "backup-alerts --max-age 1h, 4", "member list, 3"})
  void lostOutputIsAnUnknownOutcomeOnlyAfterAChange(String command, int code) {
    assertThat(fixture.callInto(full(), command.split(" ")).code()).isEqualTo(code);
  }

  @Test
  void moreSpecificCodeStays() {
    Call refused = fixture.callInto(full(), "cas", "k", "v", "--if-value", "w", "-o", "json");
    Call unused = fixture.callInto(full(), "get", "nokey");

    assertThat(refused.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(refused.err()).isEqualTo(SENTENCE);
    assertThat(unused.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(unused.err()).doesNotContain(SENTENCE);
  }

  /** Reads have no outcome that could be unknown. */
  @Test
  void bugInAReadLeavesNoUnknownOutcome() {
    Call get = fixture.callInto(broken(), "count");
    Call put = fixture.callInto(broken(), "put", "k", "v");

    assertThat(get.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(get.err()).contains("internal error, please report it");
    assertThat(put.code()).isEqualTo(ExitCode.UNKNOWN);
  }

  @ParameterizedTest
  @CsvSource({"ui, 4", "ui --read-only, 5"})
  void bugInAKeyBrowserThatCanWriteLeavesAnUnknownOutcome(String command, int code) {
    assertThat(fixture.callInto(broken(), command.split(" ")).code()).isEqualTo(code);
  }

  private static PrintStream broken() {
    return new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8) {
      @Override
      public void write(byte[] bytes, int offset, int length) {
        throw new IllegalArgumentException("simulated bug");
      }
    };
  }
}
