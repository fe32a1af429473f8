package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import raftkv.proto.kv.v1.FollowLogRequest;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.TokenKey;
import raftkv.state.image.KvStateReader;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.storage.ReadOnlyDisk;
import raftkv.storage.snapshot.BackupFile;
import raftkv.testing.Internals;

/** What a real node streams for a continuous backup, and to whom. */
class FollowLogTest {
  @TempDir Path directory;

  private static ClusterServiceBlockingStub stub(ApiClient client) {
    Metadata headers = new Metadata();
    if (!client.token().isEmpty()) {
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), client.token());
    }
    return ClusterServiceGrpc.newBlockingStub(client.channel())
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .withDeadlineAfter(60, TimeUnit.SECONDS);
  }

  private static Iterator<FollowLogResponse> follow(ApiClient client, long afterIndex) {
    return stub(client).followLog(FollowLogRequest.newBuilder().setAfterIndex(afterIndex).build());
  }

  private static ByteString backup(ApiClient client) {
    List<BackupResponse> messages = new ArrayList<>();
    stub(client).backup(BackupRequest.getDefaultInstance()).forEachRemaining(messages::add);
    return ByteString.copyFrom(messages.stream().map(BackupResponse::getData).toList());
  }

  private KvStateMachine restored(ByteString backup) throws IOException {
    Files.write(directory.resolve("base"), backup.toByteArray());
    KvStateMachine machine = KvStateMachine.empty();
    machine.restore(
        BackupFile.read(new ReadOnlyDisk(directory), "base", KvStateReader.building()).image());
    return machine;
  }

  private static List<LogEntry> entries(ByteString concatenated) {
    List<LogEntry> entries = new ArrayList<>();
    for (Bytes rest = Bytes.wrap(concatenated.toByteArray()); rest.length() > 0; ) {
      LogEntry entry = EntryCodec.decodeFirst(rest);
      entries.add(entry);
      rest = rest.from(entry.sizeBytes());
    }
    return entries;
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  @Test
  @Tag("long")
  void noTokenKeyLeavesTheNodeAndOfflineReplayReachesTheSameHash() throws IOException {
    Bytes first = TokenKey.newSecret(new Random(1), 1_800_000_000_000L);
    Bytes second = TokenKey.newSecret(new Random(2), 1_800_000_000_000L);
    try (NodeWithUsers node = new NodeWithUsers(directory)) {
      ByteString base = backup(node.operator);
      long enabled =
          Internals.write(node.cluster, new AuthCommand(new AuthChange.Enable(first)))
              .get()
              .position()
              .index();
      AuthChange rotation = new AuthChange.RotateTokenKey(enabled, second);
      long rotated =
          Internals.write(node.cluster, new AuthCommand(rotation)).get().position().index();
      KvStateMachine offline = restored(base);

      Iterator<FollowLogResponse> stream = follow(node.operator, offline.appliedIndex());
      ByteString log = ByteString.EMPTY;
      FollowLogResponse last;
      do {
        last = stream.next();
        log = log.concat(last.getEntries());
      } while (last.getIndex() < rotated);

      for (Bytes secret : List.of(first, second)) {
        assertThat(text(log.concat(backup(node.operator)).toByteArray()))
            .doesNotContain(text(secret.from(Long.BYTES).toByteArray()))
            .contains(text(TokenKey.digestOf(secret).toByteArray()));
      }
      List<LogEntry> entries = entries(log);
      entries.forEach(offline::applyArchived);
      assertThat(offline.hash().toString()).isEqualTo(last.getStateHash());
      assertThat(offline.auth().settings().keys()).hasSize(2);
      assertThat(offline.auth().tokenKeys()).isEmpty();
      KvStateMachine online = restored(base);
      assertThatThrownBy(() -> entries.forEach(online::apply)).isInstanceOf(StorageFailure.class);
      assertThat(online.isAuthEnabled()).isFalse();
    }
  }

  @Test
  void aStreamEndsWhenItsCallerLosesTheRight() throws IOException {
    try (NodeWithUsers node = new NodeWithUsers(directory)) {
      Iterator<FollowLogResponse> anonymous = follow(node.anonymous, 0);
      anonymous.next();
      node.enable();
      Iterator<FollowLogResponse> admin = follow(node.newUser("admin", "root"), 0);
      admin.next();

      node.operator.ok("Auth/UserRevokeRole", "{'name':'admin','role':'root'}");
      node.operator.ok("KV/Put", "{'key':'<confidential>'}");

      for (Iterator<FollowLogResponse> stream : List.of(anonymous, admin)) {
        List<String> received = new ArrayList<>();
        assertThatThrownBy(() -> stream.forEachRemaining(m -> received.add(text(m.toByteArray()))))
            .hasMessageMatching("(UNAUTHENTICATED|PERMISSION_DENIED).*");
        assertThat(received).noneMatch(message -> message.contains("confidential"));
      }
    }
  }
}
