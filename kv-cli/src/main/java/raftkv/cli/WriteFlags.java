package raftkv.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import raftkv.cli.common.UsageError;
import raftkv.client.AnsweredBy;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;

/** The options that all writes share. */
final class WriteFlags {
  @Option(names = "--leader-only", description = "Do not forward: only the leader may take it.")
  private boolean leaderOnly;

  @Option(
      names = "--client-id",
      paramLabel = "ID",
      description = "Identity of the request, with --seq: repeated, it takes effect once.")
  private @Nullable String clientId;

  @Option(names = "--seq", paramLabel = "N", description = "Number of the request, from 1, rising.")
  private @Nullable Long seqNum;

  @Option(
      names = "--session-start",
      paramLabel = "INDEX",
      description = "Applied index that was seen when the client id was chosen.")
  private @Nullable Long sessionStart;

  WriteOptions options() {
    WriteOptions options = WriteOptions.DEFAULT;
    if (leaderOnly) {
      options = options.withRouting(WriteOptions.Routing.LEADER_ONLY);
    }
    String id = clientId;
    Long number = seqNum;
    if (id == null && number == null) {
      if (sessionStart != null) {
        throw new UsageError("--session-start goes with --client-id and --seq");
      }
      return options;
    }
    if (id == null || number == null) {
      throw new UsageError("--client-id and --seq go together");
    }
    return options.withId(new RequestId(id, number), sessionStart);
  }

  /** Returns the client id for a load, which numbers its requests itself. */
  @Nullable String loadClientId() {
    if (seqNum != null || leaderOnly) {
      throw new UsageError("a file goes neither with --seq nor with --leader-only");
    }
    return clientId;
  }

  @Nullable Long sessionStart() {
    return sessionStart;
  }

  boolean hasId() {
    return clientId != null;
  }

  /** Returns the mark of a duplicate. Only requests with an identity given by the user have one. */
  String duplicateMark(AnsweredBy by) {
    return hasId() && by.isRepeated() ? " (duplicate: this is the first request's answer)" : "";
  }
}
