package raftkv.storage.snapshot;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.MalformedBody;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.SnapshotMeta;

/**
 * The header of a snapshot file: position, cluster and members. It names no node, so that equal
 * states give equal files.
 *
 * <pre>
 *   offset  size  field (big-endian)
 *        0     4  "RKVN"
 *        4     2  format: 1, or 2 if there is a roster
 *        6     2  zeros
 *        8     8  index of the last included entry
 *       16     8  its term
 *       24    16  cluster id
 *       40     4  bytes of the membership that follows
 *       44     4  CRC32C of the membership
 *       48     4  bytes of the roster, which is the end of the membership
 *       52     8  zeros
 *       60     4  CRC32C of offsets 0 to 59
 *       64  18*n  membership, per voter in ascending order:
 *                 node id (1), incarnation (16), 1 if named by ADMIT else 0
 *      ...   ...  {@link Roster}, from the first CONFIG entry on (safety rule 13.14)
 * </pre>
 *
 * <p>Every future format keeps the first six bytes and the checksum at offset 60.
 */
record SnapshotHeader(SnapshotMeta meta) {
  static final int FIXED_BYTES = 64;
  static final int MAGIC = 0x524b564e;

  private static final int FORMAT_WITHOUT_ROSTER = 1;
  private static final int FORMAT_WITH_ROSTER = 2;
  private static final int FORMAT_OFFSET = 4;
  private static final int MEMBERSHIP_BYTES_OFFSET = 40;
  private static final int ROSTER_BYTES_OFFSET = 48;
  private static final int CHECKSUM_OFFSET = 60;
  private static final int VOTER_BYTES = 18;

  /** Encodes the header with the membership. */
  static byte[] encode(SnapshotMeta meta) {
    Membership membership = meta.membership();
    Bytes roster = membership.roster() == null ? Bytes.EMPTY : membership.roster().encode();
    int membershipBytes = VOTER_BYTES * membership.members().size() + roster.length();
    ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + membershipBytes);
    out.position(FIXED_BYTES);
    for (Membership.Named voter : membership.members()) {
      out.put((byte) voter.node().value());
      out.putLong(voter.incarnation().high()).putLong(voter.incarnation().low());
      out.put((byte) (voter.byAdmission() ? 1 : 0));
    }
    out.put(roster.array(), roster.offset(), roster.length());
    out.clear();
    out.putInt(MAGIC).putShort((short) formatFor(roster.length())).putShort((short) 0);
    out.putLong(meta.lastIncluded().index()).putLong(meta.lastIncluded().term());
    out.putLong(membership.clusterId().high()).putLong(membership.clusterId().low());
    out.putInt(membershipBytes).putInt(checksum(out.array(), FIXED_BYTES, membershipBytes));
    out.putInt(roster.length()).putLong(0).putInt(checksum(out.array(), 0, CHECKSUM_OFFSET));
    return out.array();
  }

  private static int formatFor(int rosterBytes) {
    return rosterBytes == 0 ? FORMAT_WITHOUT_ROSTER : FORMAT_WITH_ROSTER;
  }

  /** Checks the fixed part of a header; returns the length of the membership that follows. */
  static int membershipBytes(byte[] fixed) throws DamagedSnapshot {
    ByteBuffer in = ByteBuffer.wrap(fixed);
    if (in.getInt(0) != MAGIC
        || in.getInt(CHECKSUM_OFFSET) != checksum(fixed, 0, CHECKSUM_OFFSET)) {
      throw new DamagedSnapshot(0, "invalid snapshot header: bad magic number or checksum");
    }
    int format = Short.toUnsignedInt(in.getShort(FORMAT_OFFSET));
    if (format > FORMAT_WITH_ROSTER) {
      throw DamagedSnapshot.newer(
          "the snapshot has format "
              + format
              + ", but this version supports up to "
              + FORMAT_WITH_ROSTER);
    }
    int bytes = in.getInt(MEMBERSHIP_BYTES_OFFSET);
    int rosterBytes = in.getInt(ROSTER_BYTES_OFFSET);
    boolean possible =
        format == formatFor(rosterBytes)
            && areSizesPossible((long) bytes - rosterBytes, rosterBytes);
    if (!possible || in.getLong(8) < 1 || in.getLong(16) < 1) {
      throw new DamagedSnapshot(0, "invalid snapshot header: a field is out of range");
    }
    return bytes;
  }

  private static boolean areSizesPossible(long voterBytes, int rosterBytes) {
    return voterBytes >= 0
        && voterBytes <= NodeId.MAX * VOTER_BYTES
        && voterBytes % VOTER_BYTES == 0
        && rosterBytes >= 0
        && rosterBytes <= Roster.MAX_BYTES;
  }

  /**
   * Decodes a fixed part that {@link #membershipBytes} has accepted, and the membership after it.
   */
  static SnapshotHeader decode(byte[] fixed, byte[] membership) throws DamagedSnapshot {
    ByteBuffer in = ByteBuffer.wrap(fixed);
    if (in.getInt(44) != checksum(membership, 0, membership.length)) {
      throw new DamagedSnapshot(FIXED_BYTES, "checksum mismatch in the membership");
    }
    int voterBytes = membership.length - in.getInt(ROSTER_BYTES_OFFSET);
    List<Membership.Named> voters = voters(ByteBuffer.wrap(membership, 0, voterBytes));
    Roster roster = voterBytes == membership.length ? null : roster(membership, voterBytes);
    LogPosition last = new LogPosition(in.getLong(8), in.getLong(16));
    ClusterId cluster = new ClusterId(in.getLong(24), in.getLong(32));
    return new SnapshotHeader(new SnapshotMeta(last, new Membership(cluster, voters, roster)));
  }

  private static List<Membership.Named> voters(ByteBuffer in) throws DamagedSnapshot {
    List<Membership.Named> voters = new ArrayList<>();
    while (in.hasRemaining()) {
      int node = Byte.toUnsignedInt(in.get());
      if (node == 0) {
        throw new DamagedSnapshot(FIXED_BYTES, "invalid node id 0 in the membership");
      }
      Incarnation incarnation = new Incarnation(in.getLong(), in.getLong());
      voters.add(new Membership.Named(new NodeId(node), incarnation, in.get() != 0));
    }
    return voters;
  }

  private static Roster roster(byte[] membership, int offset) throws DamagedSnapshot {
    try {
      return Roster.decode(Bytes.wrap(membership, offset, membership.length - offset));
    } catch (MalformedBody malformed) {
      String what = "cannot decode the member list: " + malformed.getMessage();
      throw malformed.isNewerFormat()
          ? DamagedSnapshot.newer(what)
          : new DamagedSnapshot(FIXED_BYTES + offset, what);
    }
  }

  private static int checksum(byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }
}
