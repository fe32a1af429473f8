package raftkv.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.ports.Rosters;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.SnapshotMeta;

/** The two formats of a snapshot's header (safety rule 13.14). */
final class SnapshotHeaderTest {
  private static final int ROSTER = SnapshotHeader.FIXED_BYTES + 18;
  private static final Roster TWO = Rosters.listing(5, 1, 2);

  /** Releases read only format 1, and report a higher one as newer, not as damaged. */
  @Test
  void onlyARosterChangesTheFormat() {
    String position = "0000000000000009" + "0000000000000003";
    String cluster = "0000000000000007" + "0000000000000008";
    String voter = "01" + "000000000000000a" + "000000000000000b" + "00";
    String checksum = "[0-9a-f]{8}";

    assertThat(HexFormat.of().formatHex(encoded(null)))
        .matches(
            ("524b564e" + "00010000" + position + cluster)
                + ("00000012" + checksum + "00".repeat(12) + checksum + voter));
    assertThat(HexFormat.of().formatHex(encoded(TWO)))
        .matches(
            ("524b564e" + "00020000" + position + cluster)
                + ("00000033" + checksum + "00000021" + "00".repeat(8) + checksum + voter)
                + HexFormat.of().formatHex(TWO.encode().toByteArray()));
  }

  @Test
  void theLargestRosterFits() throws DamagedSnapshot {
    Roster largest = Rosters.largest(5);

    assertThat(largest.encode().length()).isEqualTo(Roster.MAX_BYTES);
    assertThat(decode(encoded(largest))).isEqualTo(meta(largest));
  }

  @Test
  void everyFlippedByteIsDamage() {
    byte[] intact = encoded(TWO);
    for (int at = 0; at < intact.length; at++) {
      byte[] flipped = intact.clone();
      flipped[at] ^= 1;
      assertRefused(flipped, DamagedSnapshot.Reason.DAMAGED, "at offset");
    }
  }

  /** Safety rule 8.4: contradictions under a correct checksum, which only a bug could write. */
  @ParameterizedTest
  @CsvSource({
    "1, 51, 33",
    "2, 18, 0",
    "2, 51, 34",
    "2, 15, 33",
    "2, 0, -18",
    "2, 65820, 65802",
    "2, 4641, 33",
    "2, -2147483648, 2147483630"
  })
  void impossibleSizesAreRefusedBeforeAnythingIsRead(int format, int bytes, int rosterBytes) {
    byte[] header = encoded(TWO);
    ByteBuffer.wrap(header).putShort(4, (short) format).putInt(40, bytes).putInt(48, rosterBytes);

    assertRefused(sealed(header), DamagedSnapshot.Reason.DAMAGED, "a field is out of range");
  }

  @Test
  void aNewerRosterIsToldFromAMalformedOne() {
    byte[] newer = encoded(TWO);
    newer[ROSTER] = 2;
    byte[] malformed = encoded(TWO);
    malformed[ROSTER + 10] = 2;

    assertRefused(sealed(newer), DamagedSnapshot.Reason.NEWER_FORMAT, "member list: format 2");
    assertRefused(sealed(malformed), DamagedSnapshot.Reason.DAMAGED, "node 2 is listed twice");
  }

  private static SnapshotMeta meta(@Nullable Roster roster) {
    Membership.Named voter = new Membership.Named(new NodeId(1), new Incarnation(10, 11), false);
    return new SnapshotMeta(
        new LogPosition(9, 3), new Membership(new ClusterId(7, 8), List.of(voter), roster));
  }

  private static byte[] encoded(@Nullable Roster roster) {
    return SnapshotHeader.encode(meta(roster));
  }

  private static SnapshotMeta decode(byte[] header) throws DamagedSnapshot {
    byte[] fixed = Arrays.copyOf(header, SnapshotHeader.FIXED_BYTES);
    int end = fixed.length + SnapshotHeader.membershipBytes(fixed);
    return SnapshotHeader.decode(fixed, Arrays.copyOfRange(header, fixed.length, end)).meta();
  }

  /** Corrects both checksums. */
  private static byte[] sealed(byte[] header) {
    ByteBuffer.wrap(header).putInt(44, checksum(header, SnapshotHeader.FIXED_BYTES, header.length));
    return ByteBuffer.wrap(header).putInt(60, checksum(header, 0, 60)).array();
  }

  private static int checksum(byte[] bytes, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, to - from);
    return (int) crc.getValue();
  }

  private static void assertRefused(byte[] header, DamagedSnapshot.Reason reason, String what) {
    assertThatThrownBy(() -> decode(header))
        .isInstanceOfSatisfying(
            DamagedSnapshot.class, refusal -> assertThat(refusal.reason()).isEqualTo(reason))
        .hasMessageContaining(what);
  }
}
