package raftkv.cli.backup;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.zip.CRC32C;
import raftkv.client.fake.Refusal;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.FollowLogRequest;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.ReportBackupResponse;
import raftkv.proto.kv.v1.ResponseHeader;

/** Sends its log, and then ends the stream as a node that stops does. */
final class ScriptedMember extends ClusterServiceGrpc.ClusterServiceImplBase {
  final Server server;
  final int port;
  volatile String cluster = "a1".repeat(16);
  volatile long history = 1;
  volatile long compactedIndex;
  volatile long index;
  volatile boolean knowsOldHashes = true;
  volatile Map<Long, String> hashes = Map.of();
  volatile boolean hangs;
  volatile boolean refusesOnce;
  volatile boolean hasHangingStream;

  /** A backup's last message waits for this. */
  volatile CompletableFuture<?> backupEnd = CompletableFuture.completedFuture(null);

  final List<ReportBackupRequest> reports = new CopyOnWriteArrayList<>();

  ScriptedMember(long index) throws IOException {
    this.index = index;
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(this)
            .build()
            .start();
    port = server.getPort();
  }

  private FollowLogResponse.Builder mark(long at) {
    String hash = hashes.getOrDefault(at, "%016x%016x".formatted(history, at));
    return FollowLogResponse.newBuilder()
        .setIndex(at)
        .setStateHash(knowsOldHashes || at == index ? hash : "");
  }

  @Override
  public void followLog(FollowLogRequest request, StreamObserver<FollowLogResponse> client) {
    ((ServerCallStreamObserver<FollowLogResponse>) client).setOnCancelHandler(() -> {});
    long last = index;
    long after = request.getAfterIndex() == 0 ? last : request.getAfterIndex();
    if (hangs) {
      hasHangingStream = true;
      return;
    }
    if (refusesOnce) {
      refusesOnce = false;
      client.onError(Refusal.of(Status.Code.UNAVAILABLE, "NOT_READY").exception());
      return;
    }
    if (after > last) {
      client.onError(Refusal.of(Status.Code.OUT_OF_RANGE, "FUTURE_INDEX").exception());
      return;
    }
    client.onNext(mark(after).setHeader(ResponseHeader.newBuilder().setClusterId(cluster)).build());
    if (after < compactedIndex) {
      client.onError(Refusal.of(Status.Code.OUT_OF_RANGE, "COMPACTED").exception());
      return;
    }
    ByteBuffer entries = ByteBuffer.allocate(25 * (int) (last - after));
    for (int i = 0; i < last - after; i++) {
      entries.putLong(25 * i, after + 1 + i).putLong(25 * i + 8, history);
    }
    client.onNext(mark(last).setEntries(ByteString.copyFrom(entries)).setTimeMs(last).build());
    client.onError(Refusal.of(Status.Code.UNAVAILABLE, "NOT_READY").exception());
  }

  @Override
  public void reportBackup(
      ReportBackupRequest report, StreamObserver<ReportBackupResponse> client) {
    reports.add(report);
    client.onNext(ReportBackupResponse.getDefaultInstance());
    client.onCompleted();
  }

  /** Only the header and the footer are those of a backup. */
  @Override
  public void backup(BackupRequest request, StreamObserver<BackupResponse> client) {
    long at = index;
    ByteBuffer file = ByteBuffer.allocate(200).putInt(0, 0x524b564e).putLong(8, at);
    file.put(24, HexFormat.of().parseHex(cluster)).putInt(60, checksum(file, 0, 60));
    file.putInt(160, checksum(file, 0, 152)).putLong(172, history).putLong(180, at);
    file.putLong(188, 152).putInt(196, checksum(file, 152, 44));
    ResponseHeader.Builder header = ResponseHeader.newBuilder().setClusterId(cluster);
    client.onNext(BackupResponse.newBuilder().setHeader(header).setIndex(at).build());
    client.onNext(BackupResponse.newBuilder().setData(ByteString.copyFrom(file.array())).build());
    var _ =
        backupEnd.thenRun(() -> {
          client.onNext(BackupResponse.newBuilder().setSha256(sha256(file.array())).build());
          client.onCompleted();
        });
  }

  private static int checksum(ByteBuffer bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(offset, length));
    return (int) crc.getValue();
  }

  private static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
