package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogPosition;
import raftkv.state.model.KvValue;
import raftkv.storage.io.BitFlips;

final class BitFlipsTest {
  private static final int FROM = 3;

  private final Bytes entry =
      new EntryCodec()
          .encode(new LogPosition(7, 2), EntryKind.COMMAND, KvValue.text("some command").bytes())
          .encoded();

  /** The entry, with other bytes on both sides. */
  private final byte[] bytes = new byte[FROM + entry.length() + 40];

  BitFlipsTest() {
    System.arraycopy(entry.array(), entry.offset(), bytes, FROM, entry.length());
  }

  @Test
  void locatesEveryBitIncludingLengthAndChecksum() {
    assertThat(locate()).isEqualTo(BitFlips.NONE);
    for (long bit = 8 * FROM; bit < 8L * (FROM + entry.length()); bit++) {
      BitFlips.flip(bytes, bit);
      assertThat(locate()).isEqualTo(bit);
      BitFlips.flip(bytes, bit);
    }
  }

  @Test
  void neverTakesTwoBitsForOne() {
    for (long first = 8 * FROM; first < 8L * (FROM + entry.length()); first++) {
      BitFlips.flip(bytes, first);
      for (long second = 8 * FROM; second < first; second++) {
        BitFlips.flip(bytes, second);
        assertThat(locate()).isEqualTo(BitFlips.NONE);
        BitFlips.flip(bytes, second);
      }
      BitFlips.flip(bytes, first);
    }
  }

  private long locate() {
    return BitFlips.locateSized(
        bytes,
        FROM,
        FROM + EntryCodec.LENGTH_OFFSET,
        FROM + EntryCodec.CHECKSUM_OFFSET,
        bytes.length);
  }
}
