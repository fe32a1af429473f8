package raftkv.simulation.client;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Sighting;
import raftkv.errors.Refusal;
import raftkv.node.contract.NodeHeader;
import raftkv.state.model.KvEntry;

/** The result of a client's call. */
sealed interface Reply {
  /** What the node said about itself and its leader; null if there was no response. */
  @Nullable Sighting sighting();

  /**
   * The request was answered.
   *
   * @param result the state machine's answer to a write, or what a read saw
   * @param index the index of the write, or of the state that a read saw
   */
  record Answered(Sighting sighting, Object result, long index) implements Reply {
    Answered with(Object other) {
      return new Answered(sighting, other, index);
    }
  }

  /** The call failed. */
  record Failed(@Nullable Sighting sighting, CopyFailure failure) implements Reply {}

  /** A result whose size counts against the outbound budget. */
  interface Sized {
    long sizeBytes();
  }

  /** The approximate size of entries in a response. */
  static long sizeOf(List<KvEntry> entries) {
    return entries.stream().mapToLong(entry -> 32 + entry.sizeBytes()).sum();
  }

  static Sighting sighting(NodeHeader header) {
    int leader = header.leader() == null ? 0 : header.leader().value();
    return new Sighting(
        header.node().value(), header.term(), leader, ClientNetwork.address(leader));
  }

  /** A refusal as the client library reads it from an error's details. */
  static Failed refused(Refusal refusal, NodeHeader header) {
    Map<String, String> details = refusal.details();
    String index = details.getOrDefault("current_index", details.getOrDefault("index", "0"));
    CopyFailure failure =
        CopyFailure.refused(refusal.reason().name(), Outcome.valueOf(refusal.fate().name()), "")
            .withIndex(Long.parseLong(index));
    return new Failed(sighting(header), failure);
  }
}
