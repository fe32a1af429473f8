package raftkv.node.contract;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.Fork;

/**
 * Why a node cannot continue. The receiver must end the process, because a node that works only in
 * part could keep its leadership and block the cluster (safety rule 8.6).
 *
 * @param exitCode the exit code of the process
 * @param sentence the message for the operator
 * @param cause the exception, or null
 */
public record NodeFailure(ExitCode exitCode, String sentence, @Nullable Throwable cause) {
  /** Converts an exception that reached the top of the loop. */
  public static NodeFailure of(Throwable thrown) {
    String sentence = Causes.message(thrown);
    if (thrown instanceof Fork) {
      return of(StorageFailure.forked(sentence));
    }
    if (thrown instanceof StorageFailure storage) {
      return new NodeFailure(storage.exitCode(), sentence, thrown);
    }
    ExitCode code = thrown instanceof OutOfMemoryError ? ExitCode.MEMORY : ExitCode.INVARIANT;
    return new NodeFailure(code, sentence, thrown);
  }
}
