package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthState;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;

/** The warnings about etcd's default limits. */
final class EtcdExportTest {
  private static final int REQUEST_BYTES = 1_572_864;
  private static final long QUOTA_BYTES = 2_147_483_648L;

  @Test
  void nothingIsSaidAtTheLimits() {
    assertThat(warnings(REQUEST_BYTES, QUOTA_BYTES)).isEmpty();
  }

  @Test
  void eachWarningNamesTheFlagToRaise() {
    assertThat(warnings(REQUEST_BYTES + 1, QUOTA_BYTES))
        .singleElement()
        .asString()
        .contains("--max-request-bytes", "(1): key");
    assertThat(warnings(REQUEST_BYTES, QUOTA_BYTES + 1))
        .singleElement()
        .asString()
        .contains("--quota-backend-bytes 4294967298");
  }

  private static List<String> warnings(int entryBytes, long fileBytes) {
    Bytes key = Bytes.wrap("key".getBytes(UTF_8));
    KvValue value = KvValue.bytes(new byte[entryBytes - key.length()]);
    List<KvEntry> entries = List.of(KvEntry.of(key, value, new KvEntry.Versions(1, 1, 1)));
    Membership.Named member = new Membership.Named(new NodeId(1), new Incarnation(1, 1), false);
    KvStateMachine machine = KvStateMachine.empty();
    machine.restore(
        NewBeginning.imported(entries, List.of(), AuthState.NONE)
            .at(2, new Membership(new ClusterId(7, 9), List.of(member))));
    List<String> notes = new ArrayList<>();
    new EtcdExport((KvCapture) machine.captureState(), AuthState.NONE, 2)
        .warn(fileBytes, notes::add);
    return notes;
  }
}
