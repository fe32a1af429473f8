package raftkv.simulation.net;

import raftkv.ports.PeerMessage;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.RaftMessage;

/** Estimates the encoded size of a message, which the receiver's queue limits use. */
final class MessageSize {
  private static final int SMALL_BYTES = 96;

  private MessageSize() {}

  static int of(PeerMessage message) {
    return SMALL_BYTES
        + switch (message) {
          case PeerMessage.Core core
              when core.envelope().message() instanceof RaftMessage.AppendEntries append ->
              append.entries().stream().mapToInt(LogEntry::sizeBytes).sum();
          case PeerMessage.ValueRequest(_, var versions) ->
              versions.stream().mapToInt(each -> each.key().length() + Long.BYTES).sum();
          case PeerMessage.ValueResponse(_, var values) ->
              values.stream().mapToInt(Bytes::length).sum();
          default -> 0;
        };
  }
}
