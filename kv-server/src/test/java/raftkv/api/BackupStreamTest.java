package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.Backup;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.StateHash;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.SnapshotMeta;

/** A backup reaches its client whole, at the client's pace, or ends with an error. */
class BackupStreamTest {
  private final ServiceFixture service = new ServiceFixture();
  private final byte[] content = new byte[1_000_000];
  private final Client client = new Client();
  private int reads;
  private int closed;
  private boolean damaged;

  BackupStreamTest() {
    new Random(3).nextBytes(content);
    SnapshotMeta meta =
        new SnapshotMeta(new LogPosition(70, 4), new Membership(new ClusterId(1, 2), List.of()));
    service.requests.backupOutcome =
        Outcome.of(
            new Backup(new SnapshotFile(meta, new StateHash(5, 6), content.length), new Source()));
  }

  @AfterEach
  void close() {
    service.close();
  }

  private final class Source implements SnapshotSource {
    @Override
    public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
      reads++;
      int end = (int) Math.min(content.length, offset + maxBytes);
      boolean last = end == content.length;
      piece.accept(
          damaged && last ? null : Bytes.wrap(Arrays.copyOfRange(content, (int) offset, end)));
    }

    @Override
    public Refusal failure() {
      return Refusal.notReady("replacing a damaged snapshot");
    }

    @Override
    public void close() {
      closed++;
    }
  }

  /** Takes as many messages as the test allows. */
  private final class Client extends ClientCall.Listener<BackupResponse> {
    final List<BackupResponse> messages = new ArrayList<>();
    final ClientCall<BackupRequest, BackupResponse> call =
        service.channel.newCall(ClusterServiceGrpc.getBackupMethod(), CallOptions.DEFAULT);
    BackupRequest request = BackupRequest.getDefaultInstance();
    @Nullable Status end;

    void start(int messagesWanted) {
      call.start(this, new Metadata());
      call.request(messagesWanted);
      call.sendMessage(request);
      call.halfClose();
    }

    @Override
    public void onMessage(BackupResponse message) {
      messages.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end = status;
    }
  }

  @Test
  void onlyACompleteFileCountsAsTheLastBackup() {
    damaged = true;
    client.start(100);
    assertThat(service.local.backups().status().lastBackupMillis()).isZero();

    damaged = false;
    new Client().start(100);
    assertThat(service.local.backups().status().lastBackupMillis()).isPositive();
  }

  @Test
  void sendingDoesNotCountIfTheClientReportsTheFileItself() {
    client.request = BackupRequest.newBuilder().setClientReports(true).build();
    client.start(100);

    assertThat(client.end).extracting(Status::getCode).isEqualTo(Status.Code.OK);
    assertThat(service.local.backups().status().lastBackupMillis()).isZero();
  }

  @Test
  void theFileArrivesWithItsChecksum() throws GeneralSecurityException {
    client.start(100);

    BackupResponse first = client.messages.get(0);
    BackupResponse last = client.messages.getLast();
    ByteString data =
        client.messages.stream()
            .map(BackupResponse::getData)
            .reduce(ByteString.EMPTY, ByteString::concat);
    assertThat(client.end.isOk()).isTrue();
    assertThat(first.getIndex()).isEqualTo(70);
    assertThat(first.getTerm()).isEqualTo(4);
    assertThat(first.getSizeBytes()).isEqualTo(content.length);
    assertThat(first.getStateHash()).isEqualTo(new StateHash(5, 6).toString());
    assertThat(data.toByteArray()).isEqualTo(content);
    assertThat(last.getSha256())
        .isEqualTo(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content)));
    assertThat(closed).isEqualTo(1);
  }

  @Test
  void aDamagedFileEndsWithAnErrorAndWithoutItsChecksum() {
    damaged = true;

    client.start(100);

    assertThat(client.end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(client.messages).allMatch(message -> message.getSha256().isEmpty());
    assertThat(closed).isEqualTo(1);
  }

  @Test
  void aFaultInTheFirstMessageFailsTheCallAlone() {
    service.requests.faulty = true;

    client.start(100);

    assertThat(client.end.isOk()).isFalse();
    assertThat(closed).isEqualTo(1);
  }

  @Test
  void noMoreIsReadThanTheClientTakes() {
    client.start(1);
    assertThat(reads).isLessThan(3);

    client.call.cancel("enough", null);

    assertThat(closed).isEqualTo(1);
  }

  @Test
  void aClientThatReadsNothingForAMinuteLosesTheFile() {
    client.start(2);
    service.loop.runTimers();
    assertThat(closed).isZero();

    service.loop.runTimers();

    assertThat(closed).isEqualTo(1);
  }
}
