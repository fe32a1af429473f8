package raftkv.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeResult;
import raftkv.values.ValueHandle;

class RangeResponsesTest {
  @Test
  void responseWithAValueThatCanBeEvictedIsNotSelfContained() {
    assertThat(response(ValueHandle.MIN_BYTES - 1, false).isSelfContained()).isTrue();
    assertThat(response(ValueHandle.MIN_BYTES, true).isSelfContained()).isTrue();
    assertThat(response(ValueHandle.MIN_BYTES, false).isSelfContained()).isFalse();
    assertThat(response(ValueHandle.MIN_BYTES, false).asField(1).isSelfContained()).isFalse();
  }

  private static WireMessage response(int valueBytes, boolean keysOnly) {
    RangeResult range = new RangeResult(List.of(entry(valueBytes), entry(1)), 2, false);
    return RangeResponses.range(range, keysOnly, ResponseHeader.getDefaultInstance());
  }

  private static KvEntry entry(int valueBytes) {
    return KvEntry.created(
        Bytes.wrap(new byte[1]), KvValue.bytes(new byte[valueBytes]), KvEntry.NO_LEASE, 1);
  }
}
