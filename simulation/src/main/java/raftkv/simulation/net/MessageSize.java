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
    int bytes = SMALL_BYTES;
    if (message instanceof PeerMessage.Core core
        && core.envelope().message() instanceof RaftMessage.AppendEntries append) {
      for (LogEntry entry : append.entries()) {
        bytes += entry.sizeBytes();
      }
    } else if (message instanceof PeerMessage.ValueRequest request) {
      bytes += request.versions().stream().mapToInt(each -> each.key().length() + Long.BYTES).sum();
    } else if (message instanceof PeerMessage.ValueResponse response) {
      bytes += response.values().stream().mapToInt(Bytes::length).sum();
    }
    return bytes;
  }
}
