package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.proto.kv.v1.DeleteRequest;

/** The command del, with a working cluster. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DeleteCommandTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void delAsksForNoValue() {
    fixture.call("del", "a");

    assertThat(fixture.cluster().node(1).received())
        .singleElement()
        .matches(request -> ((DeleteRequest) request).getOmitEntry());
  }

  @Test
  void delRemovesAPrefixAtOnceAndAsksOnATerminal() {
    fixture.call("put", "a1", "v");
    fixture.call("put", "a2", "v");
    fixture.call("put", "b", "v");

    fixture.stdin("n\n".getBytes(StandardCharsets.UTF_8));
    Call refused = fixture.interactive("del", "--prefix", "a");
    fixture.stdin("y\n".getBytes(StandardCharsets.UTF_8));
    Call done = fixture.interactive("del", "--prefix", "a");

    assertThat(refused.err())
        .contains(
            "delete 2 keys with prefix 'a' on " + fixture.cluster().endpoints().get(0),
            "nothing was deleted");
    assertThat(refused.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(done.out()).isEqualTo("2 keys deleted at index 4\n");
    assertThat(fixture.interactive("del", "--prefix", "b", "--yes").err())
        .isEqualTo("kv-cli: to undo: " + fixture.kvCli() + " revert --prefix b --to 4\n");
    assertThat(fixture.call("del", "--prefix", "b").code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(fixture.call("del").code()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void aScriptDeletesEveryKeyOnlyWithYes() {
    fixture.call("put", "a", "v");

    Call refused = fixture.call("del", "--prefix", "");

    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("add --yes");
    assertThat(fixture.call("del", "--prefix", "", "--yes").out()).startsWith("1 keys deleted");
  }

  @Test
  void aTransactionDeletesEveryKeyOnlyWithYes() {
    fixture.call("put", "a", "v");
    fixture.stdin("del --prefix \"\"".getBytes(StandardCharsets.UTF_8));

    assertThat(fixture.call("txn").code()).isEqualTo(ExitCode.USAGE);
    assertThat(fixture.call("txn", "--yes").out()).startsWith("1 keys deleted");
  }

  @Test
  void anUnknownOutcomeHasAnUndo() {
    fixture.call("put", "a", "v");
    fixture.cluster().node(1).next(Treatment.answer(), Treatment.applyAndForget());

    Call del = fixture.call("del", "--prefix", "a");

    assertThat(del.code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(del.err()).contains(" revert --prefix a --to 1\n").doesNotContain("keys");
  }

  @Test
  void delRemovesAPrefixInStepsIfTheKeysAreTooManyForOne(@TempDir Path directory)
      throws IOException {
    fixture.call("load", CallFixture.entries(directory, 5_200).toString());
    fixture.call("put", "b", "v");
    Treatment tooMany =
        Treatment.refuse(Refusal.of(Code.INVALID_ARGUMENT, "TOO_MANY_KEYS", "NOT_APPLIED"));
    fixture.cluster().node(1).next(Treatment.answer(), tooMany);

    Call call = fixture.call("del", "--prefix", "key");

    assertThat(call.err())
        .isEqualTo("kv-cli: to undo: " + fixture.kvCli() + " revert --prefix key --to 5201\n");
    assertThat(call.out()).startsWith("5200 keys deleted in 2 steps, not at once, the last one at");
    assertThat(fixture.call("count").out()).isEqualTo("1\n");

    fixture.cluster().node(1).next(Treatment.answer(), tooMany);
    Call identified = fixture.call("del", "--prefix", "b", "--client-id", "me", "--seq", "1");
    assertThat(identified.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(identified.err()).contains("TOO_MANY_KEYS", "omit --client-id");
  }

  @Test
  void delReportsWhetherTheKeyExisted() {
    fixture.call("put", "k", "v");

    assertThat(fixture.call("del", "k", "--if-index", "99"))
        .satisfies(call -> assertThat(call.code()).isEqualTo(1))
        .satisfies(call ->
            assertThat(call.err()).endsWith("condition not met: the key has mod index 1\n"));
    assertThat(fixture.call("del", "k", "--if-index", "1").out()).contains("k deleted at index");
    Call again = fixture.call("del", "k");
    assertThat(again.code()).isEqualTo(1);
    assertThat(again.err()).contains("not found");
  }

  @Test
  void delTakesSeveralKeysAsGetDoes() {
    fixture.call("put", "a", "1");
    fixture.call("put", "c", "3");

    Call del = fixture.call("del", "a", "b", "c");

    assertThat(del.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(del.out()).isEqualTo("a deleted at index 3\nc deleted at index 5\n");
    assertThat(del.err()).isEqualTo("kv-cli: key 'b' not found\n");
    assertThat(fixture.cluster().store().entries("")).isEmpty();
  }
}
