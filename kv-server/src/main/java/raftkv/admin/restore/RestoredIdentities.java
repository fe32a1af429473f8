package raftkv.admin.restore;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.ports.StateHash;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * The identities of a restored cluster and of its nodes' data. Each member computes them from the
 * same backup, members and word, so that the members know each other without having spoken (safety
 * rule 5.10). Nothing of the old configuration remains, so the new cluster never dials an old
 * address (safety rule 13.21).
 */
final class RestoredIdentities {
  private RestoredIdentities() {}

  /** Derives them from all that determines the restored state. */
  static Membership of(
      LogPosition last,
      long end,
      StateHash hash,
      RestoreSelection selection,
      RestoreRequest request) {
    Collection<NodeId> members = request.members();
    // Different options give different states, which must not form one cluster. Defaults are left
    // out, so that all releases derive the same identities for the same state.
    long gap = request.indexGap();
    String word = request.word() + (gap == RestoreRequest.DEFAULT_GAP ? "" : "\0" + gap);
    if (request.flags().withoutUsers()) {
      word += "\0" + EtcdSnapshot.WITHOUT_USERS;
    }
    if (request.flags().keepLeases()) {
      word += "\0" + RestoreRequest.KEEP_LEASES;
    }
    // Earlier releases drop these keys from the same backup.
    if (selection.hasKeptByTtl()) {
      word += "\0ttl";
    }
    if (selection.hasKeptLongLease()) {
      word += "\0long-lease";
    }
    if (end != last.index()) {
      word += "\0" + ArchiveOptions.END + end;
    }
    byte[] text = word.getBytes(StandardCharsets.UTF_8);
    ByteBuffer seed = ByteBuffer.allocate(4 * Long.BYTES + members.size() + 1 + text.length);
    seed.putLong(last.index()).putLong(last.term()).putLong(hash.high()).putLong(hash.low());
    seed.put((byte) members.size());
    members.forEach(member -> seed.put((byte) member.value()));
    seed.put(text);
    ByteBuffer cluster = derived(seed.array(), 0);
    List<Membership.Named> named = new ArrayList<>();
    for (NodeId member : members) {
      ByteBuffer data = derived(seed.array(), member.value());
      Incarnation incarnation = new Incarnation(data.getLong(), data.getLong() | 1);
      named.add(new Membership.Named(member, incarnation, false));
    }
    return new Membership(new ClusterId(cluster.getLong(), cluster.getLong() | 1), named);
  }

  /** Returns the bytes for a node, or for the cluster if the node is 0. */
  private static ByteBuffer derived(byte[] seed, int node) {
    MessageDigest digest = sha256();
    digest.update((byte) node);
    return ByteBuffer.wrap(digest.digest(seed));
  }

  /** Sixteen hex digits that identify a text. */
  static String digestOf(String text) {
    byte[] digest = sha256().digest(text.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().formatHex(digest, 0, Long.BYTES);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("this Java has no SHA-256", impossible);
    }
  }
}
