package raftkv.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import raftkv.cli.common.UsageError;
import raftkv.client.AnsweredBy;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;

/** The options that all writes share. */
final class WriteFlags {
  @Option(names = "--leader-only", description = "Fail instead of being forwarded to the leader.")
  private boolean leaderOnly;

  @Option(
      names = "--client-id",
      paramLabel = "ID",
      description = "With --seq, identifies the request, so that retries take effect once.")
  private @Nullable String clientId;

  @Option(names = "--seq", paramLabel = "N", description = "Sequence number, increasing from 1.")
  private @Nullable Long seqNum;

  @Option(
      names = "--session-start",
      paramLabel = "INDEX",
      description = "An applied index seen before choosing the client id.")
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
        throw new UsageError("--session-start requires --client-id and --seq");
      }
      return options;
    }
    if (id == null || number == null) {
      throw new UsageError("--client-id and --seq must be given together");
    }
    return options.withId(new RequestId(id, number), sessionStart);
  }

  /** Returns the client id for a load, which numbers its requests itself. */
  @Nullable String loadClientId() {
    if (seqNum != null || leaderOnly) {
      throw new UsageError("a file cannot be combined with --seq or --leader-only");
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
