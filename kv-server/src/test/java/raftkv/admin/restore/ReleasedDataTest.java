package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.security.crypto.bcrypt.BCrypt;
import raftkv.admin.Tools;
import raftkv.bucket.BucketUrl;
import raftkv.command.Progress;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.raft.Bytes;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.User;
import raftkv.state.model.Access;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Limit;
import raftkv.state.model.Permission;
import raftkv.state.store.EntrySource;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileDisk;

/**
 * Data directories that earlier versions have written open unchanged, with all that is in them. The
 * files are never regenerated. Each is named by its commit and has a snapshot and newer log. The
 * hashes and identities below are those that the releases printed. They dropped keys with a TTL by
 * default, so a source that has one is compared with {@code --keep-leases}, as 4bef4b83 restores
 * it.
 *
 * <p>The directory and the backup of 5349f795 contain leases, history, transactions and sessions,
 * written through both APIs. Those of 22489280 contain users, and large values in a value file and
 * in the WAL. Its cluster began as node 1, to which a voter and a replica were added. After the
 * backup and the last snapshot, node 4 joined, node 2 was removed, a user was added, and a large
 * value was overwritten.
 *
 * <p>The directory, backup and archive of 49de96e2 are of one cluster, with users, large values and
 * a key that is not UTF-8. Node 2 joined while the archiver ran. The backup is of index 38. Entry
 * 45 deletes the prefix large/, and 57 reverts that. Then a value was overwritten and a user added.
 *
 * <p>Those of 0de3e13f are of one node that was restored from that backup at level 3, and got new
 * users. The archive's base is of index 1000000043. Then the level rose to 4, the limit of
 * operations to 1,000, and one transaction put 200 keys. One of them was deleted, and the history
 * compacted. After the backup and the last snapshot, another transaction overwrote 150 of them.
 *
 * <p>Those of 705b1190 are of one node that was restored from that backup, without its users. The
 * archive's base is of index 2000000060. Then the level rose to 5, a large value was put and
 * deleted, a compare-and-set lost, and a key got a TTL. One put follows the backup and the last
 * snapshot.
 *
 * <p>The bucket of 705b1190 has the objects that SeaweedFS held for another, new node, with their
 * keys and upload times. A large value and key=single were put, and a backup copied to nightly/.
 * The archiver then copied to kv/ a base, key=first, another large value and key=second. Finally,
 * the release restored from kv/, which left its record there.
 *
 * <p>Those of b82c7787 are of one node that was restored from that backup. The archive's base is of
 * index 3000000067. Then the level rose to 6, a new client id wrote with a session start, another
 * was refused for lack of one, a large value was put, and a key got a TTL. One put follows the
 * backup and the last snapshot.
 *
 * <p>Those of a2f2f1a9 are of a new node at level 7, which keeps four sessions. The archive's base
 * is of index 3. Then the client ids old-1 to old-6 wrote, the evicted ones were forgotten, kv-cli
 * put a large value, and new-1 to new-6 wrote. One put follows the backup and the last snapshot.
 *
 * <p>Those of 4bef4b83 are of a new node at level 8, which keeps four sessions. The archive's base
 * is of index 3. Then six client ids of 32 hex digits wrote, and named-1 and named-2. kv-cli put a
 * large value, cron/report with a TTL, and service with a long lease. One put follows the backup
 * and the last snapshot.
 */
class ReleasedDataTest {
  @TempDir Path directory;
  private final Progress quiet = new Progress(line -> {}, () -> 0);

  @ParameterizedTest
  @CsvSource({
    "fb9f2d8.zip,  applied=9 keys=5 sessions=8 hash=fd9f79bfc38209afbab57e3e1f71fb26",
    "819cb270.zip, applied=23 keys=9 sessions=8 hash=7964fd1a05fed3337cc0cc340e24b551",
    "5349f795.zip, applied=27 keys=5 sessions=2 hash=8839b5685bf9272f0abb545d51616daa",
    "22489280.zip, applied=121 keys=5 sessions=6 hash=489f485371457122e1257646194f13e0",
    "49de96e2.zip, applied=78 keys=6 sessions=5 hash=0b05fc93dfce729a699172bae11eef62",
    "0de3e13f.zip, applied=1000000067 keys=206 sessions=6 hash=61eb2f6aa209c2fb0c0d3856d6f386a3",
    "705b1190.zip, applied=2000000069 keys=207 sessions=4 hash=f842e1f3f6dbf2f545532837dd024748",
    "b82c7787.zip, applied=3000000079 keys=209 sessions=4 hash=8f2c244aaa423d9bdd24ef9cc3388fa8",
    "a2f2f1a9.zip, applied=18 keys=13 sessions=4 hash=d8ef09985bee088f78718550885d1d9c",
    "4bef4b83.zip, applied=17 keys=12 sessions=4 hash=66bef2bb9afa6ae78541ccceeab9e168"
  })
  void isWhole(String archive, String state) throws IOException {
    unpack(archive, directory);
    ByteArrayOutputStream out = new ByteArrayOutputStream();

    Tools.run(
        new String[] {"verify", directory.toString()},
        new PrintStream(out, true, StandardCharsets.UTF_8),
        System.err);

    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains(" state " + state + "\n")
        .endsWith(" result faults=0 intact\n");
  }

  @Test
  void historyAndLastAcknowledgedWriteAreReadable() throws Exception {
    unpack("5349f795.zip", directory);
    List<String> notes = new ArrayList<>();

    KvStateMachine committed = state(false, notes::add);
    KvStateMachine whole = state(true, notes::add);

    // The last put was acknowledged, but no later WAL record says that it is committed.
    assertThat(notes).singleElement().asString().contains("may include acknowledged writes");
    assertThat(contents(committed.now())).contains("plain=second");
    assertThat(contents(whole.now()))
        .containsExactly(
            "leased/a=1", "order/17=shipped", "plain=third", "ttl/invoice=new", "ttl/late=x");
    assertThat(contents(whole.capture().rolledBack(whole.history(), 3, KeyRange.ALL, _ -> {})))
        .containsExactly("plain=first");
  }

  /**
   * That release has no backup command: its backup is a copy of a stopped node's directory. The
   * hash and the cluster are those of a restore by 705b1190.
   */
  @Test
  void copyOfADirectoryOfLevel1Restores(@TempDir Path copy) throws IOException {
    unpack("fb9f2d8.zip", copy);

    assertThat(restore(copy, "--uncommitted=false"))
        .contains("index 9: 5 keys, hash 64f20c4b730cabd8d4966185299d63e1")
        .contains("cluster 519aa7fc7c009f8ce07d7259fb687dc3");
    assertThat(state(false, note -> {}).level()).isEqualTo(1);
  }

  /** As if the node had stopped just after the cluster formed. */
  @Test
  void directoryRestoresBeforeItsIdentityFileNamesTheCluster(@TempDir Path copy)
      throws IOException {
    unpack("fb9f2d8.zip", copy);
    try (DataDirectory claimed = DataDirectory.claim(FileDisk.open(copy), new NodeId(1), null)) {
      claimed.complete();
    }

    assertThat(restore(copy, "--uncommitted=false"))
        .contains("index 9: 5 keys, hash 64f20c4b730cabd8d4966185299d63e1");
  }

  @Test
  void backupRestoresToTheSameCluster() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/5349f795.backup").toURI());

    assertThat(restore(backup, "--keep-leases"))
        .contains("index 18: 5 keys, hash a8c3b43a0990661eefcba52f7df1793f")
        .contains("cluster 588ecde98ac708e2667b252e8902aa5d");
    assertThat(BackupSource.read(backup, quiet).machine().recomputeHash())
        .hasToString("e46cc5a3cca819077a0867e685007737");
    assertThat(state(false, note -> {}).level()).isEqualTo(2);
  }

  @Test
  void largeValuesUsersAndChangedMembersAreReadable() throws IOException {
    unpack("22489280.zip", directory);

    try (DirectorySource source =
        DirectorySource.read(directory, false, false, quiet, note -> {})) {
      assertThat(largeValues(source))
          .containsExactlyInAnyOrder(
              "c".repeat(40_000), "b".repeat(5_000), "o".repeat(20_000), "t".repeat(6_000));
      assertUsers(source.machine().auth(), "alice", "bob", "root");
      Membership members = source.machine().membership();
      assertThat(members.voters()).containsExactly(new NodeId(1), new NodeId(4));
      assertThat(members.isReplica(new NodeId(3))).isTrue();
      assertThat(members.removedAt(new NodeId(2))).isEqualTo(103);
      assertThat(members.address(new NodeId(4))).isEqualTo("127.0.0.1:24504");
    }
  }

  @Test
  void backupRestoresLargeValuesAndUsers() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/22489280.backup").toURI());

    assertThat(restore(backup, "--keep-leases"))
        .contains("index 82: 5 keys, hash 5c9349e9c783f950b0adcede4d76e3e6")
        .contains("cluster 0d8bb63cca371201f833f9e52c49c60b");
    assertThat(BackupSource.read(backup, quiet).machine().hash())
        .hasToString("d1db8fbd9235895d577047615d070a6f");
    try (DirectorySource restored =
        DirectorySource.read(directory, false, false, quiet, note -> {})) {
      assertThat(largeValues(restored))
          .containsExactlyInAnyOrder(
              "a".repeat(70_000), "b".repeat(5_000), "o".repeat(20_000), "t".repeat(6_000));
      assertUsers(restored.machine().auth(), "alice", "root");
    }
  }

  /** Members that restore with different releases must get the same state and cluster. */
  @Test
  void backupWithABinaryKeyRestoresAsInItsRelease() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/49de96e2.backup").toURI());

    assertThat(restore(backup, "--keep-leases"))
        .contains("index 38: 6 keys, hash 5ff6720de523a03200a2451546521b88")
        .contains("cluster 9f1b4a7cfc7edd0cf3c68e7ede9e15bf");
  }

  @Test
  void archiveRestoresToItsEnd(@TempDir Path archive) throws IOException {
    unpack("49de96e2-archive.zip", archive);

    assertThat(ToolRun.of("verify", archive).expect(ExitCode.CLEAN).out())
        .contains("restorable firstIndex=16 lastIndex=75 ");
    assertThat(restore(archive, "--keep-leases"))
        .contains("index 75: 6 keys, hash 9abc2972085a25682bc746bf380e64b3")
        .contains("cluster 507834dcfc367c228bddc6c650670c21");
    try (DirectorySource restored =
        DirectorySource.read(directory, false, false, quiet, note -> {})) {
      assertThat(largeValues(restored))
          .containsExactlyInAnyOrder(
              "c".repeat(40_000), "b".repeat(5_000), "o".repeat(20_000), "t".repeat(6_000));
      assertUsers(restored.machine().auth(), "alice", "bob", "root");
    }
  }

  @Test
  void archiveRestoresToAnEarlierIndexWithItsLeases(@TempDir Path archive) throws IOException {
    unpack("49de96e2-archive.zip", archive);

    assertThat(restore(archive, "--until=46", "--keep-leases"))
        .contains("index 46: 3 keys, hash 97d5bd5eb7a7dcf7df1467ff93b0b8f0")
        .contains("cluster 8864fcf0e6b7a3ec6c44147466f6cf2d");
  }

  @Test
  void backupOfLevel4KeepsItsLimitOfOperations() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/0de3e13f.backup").toURI());

    assertThat(restore(backup, "--keep-leases"))
        .contains("index 1000000058: 206 keys, hash 8cb3ef2d886fbe8bb1a6ddbafbd452cc")
        .contains("cluster 8ece1c8d1444997d69678eed9e78c43f");
    assertRestoredAtLevel4();
  }

  @Test
  void archiveReplaysTheRaiseToLevel4AndLargeTransactions(@TempDir Path archive)
      throws IOException {
    unpack("0de3e13f-archive.zip", archive);

    assertThat(restore(archive, "--keep-leases"))
        .contains("index 1000000068: 206 keys, hash 316a13a4ad879b0babcc4fbcf33c8e6e")
        .contains("cluster 3523b32d2a80d5456611d283d414a8b1");
    assertRestoredAtLevel4();
  }

  @Test
  void backupOfLevel5RestoresAtThatLevel() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/705b1190.backup").toURI());

    assertThat(restore(backup, "--keep-leases"))
        .contains("index 2000000065: 206 keys, hash 55401dbf46de416ac77456fcf5c3546c")
        .contains("cluster ce519db18919b08a22b2aaf04bfd3e1f");
    assertThat(state(false, note -> {}).level()).isEqualTo(5);
  }

  @Test
  void archiveReplaysTheRaiseToLevel5(@TempDir Path archive) throws IOException {
    unpack("705b1190-archive.zip", archive);

    assertThat(restore(archive, "--keep-leases"))
        .contains("index 2000000070: 207 keys, hash 5fd4a058243d5e9fc76034561e1d5ac9")
        .contains("cluster 1b8dbb57bc9f851df60b154c3d13c2d3");
    assertThat(state(false, note -> {}).level()).isEqualTo(5);
  }

  @Test
  void bucketRestoresToItsEnd() throws IOException {
    assertThat(restoreFromBucket("kv", "word"))
        .contains("index 8: 3 keys, hash 7ef18d4d9dbc53fc1d176b983327f362")
        .contains("cluster 94e38a7c796b8b632b20c8b2a700daef goes on at index 1000000008");

    assertThat(contents(state(false, note -> {}).now(), "key")).containsExactly("key=second");
    assertThat(restoredLargeValues())
        .containsExactlyInAnyOrder("a".repeat(20_000), "b".repeat(6_000));
  }

  @Test
  void anotherClusterStartsAboveTheRestoreThatTheBucketRecords() throws IOException {
    assertThat(restoreFromBucket("kv", "another")).contains("goes on at index 2000000008");
  }

  @Test
  void singleBackupInABucketRestores() throws IOException {
    assertThat(restoreFromBucket("nightly", "word"))
        .contains("index 5: 2 keys, hash e4d988af137112507c2a77489a9e6513")
        .contains("cluster 829784ea943168f513c96168f7858783");

    assertThat(contents(state(false, note -> {}).now(), "key")).containsExactly("key=single");
    assertThat(restoredLargeValues()).containsExactly("a".repeat(20_000));
  }

  @Test
  void backupOfLevel6RestoresAtThatLevel() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/b82c7787.backup").toURI());

    assertThat(restore(backup, "--keep-leases"))
        .contains("index 3000000073: 208 keys, hash 5a7b97a291e978330092da387435f432")
        .contains("cluster 02cfdb337f131da2f226967683b05339");
    assertThat(state(false, note -> {}).level()).isEqualTo(6);
  }

  @Test
  void archiveReplaysTheRaiseToLevel6(@TempDir Path archive) throws IOException {
    unpack("b82c7787-archive.zip", archive);

    assertThat(restore(archive, "--keep-leases"))
        .contains("index 3000000079: 209 keys, hash bf0e3d2d7e29e1038a0822331d879f78")
        .contains("cluster 4ba91820be93ae9ac8d2d04390658a07");
    assertThat(state(false, note -> {}).level()).isEqualTo(6);
  }

  @Test
  void backupOfLevel7RestoresAtThatLevel() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/a2f2f1a9.backup").toURI());

    assertThat(restore(backup))
        .contains("index 18: 13 keys, hash 1c52116d895f49e94183a9939cb0146d")
        .contains("cluster 40550da3b4f923d2f85c27bb952c77d3");
    assertThat(state(false, note -> {}).level()).isEqualTo(7);
  }

  @Test
  void archiveReplaysTheEvictionsOfLevel7(@TempDir Path archive) throws IOException {
    unpack("a2f2f1a9-archive.zip", archive);

    assertThat(restore(archive))
        .contains("index 19: 14 keys, hash 52f5bbc8f93380fc627e963d0c0377ca")
        .contains("cluster 8edbf1ccd51e0b8395c9db6f9c29c1d3");
  }

  @Test
  void backupOfLevel8RestoresAtThatLevel() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/4bef4b83.backup").toURI());

    assertThat(restore(backup, "--keep-leases"))
        .contains("index 16: 11 keys, hash 976b6772337068fb31773cab9238ee64")
        .contains("cluster 84e9caec5d2f246a11263a8e7b150da1");
    assertThat(state(false, note -> {}).level()).isEqualTo(8);
  }

  @Test
  void archiveReplaysTheEvictionsOfLevel8(@TempDir Path archive) throws IOException {
    unpack("4bef4b83-archive.zip", archive);

    assertThat(restore(archive, "--keep-leases"))
        .contains("index 18: 12 keys, hash 766c6dc261c216230357c39bb49ef1c0")
        .contains("cluster 581e1589c2647ca805f2649818697753");
  }

  /** The release restores nine keys, so its members must not form a cluster with this one. */
  @Test
  void keysWithATtlOrALongLeaseMakeAnotherClusterThanInTheirRelease() throws Exception {
    Path backup = Path.of(getClass().getResource("/released/4bef4b83.backup").toURI());

    assertThat(restore(backup))
        .contains("index 16: 11 keys")
        .doesNotContain("cluster c5bea3717af336cc60ae30843e82f611");
    assertThat(state(false, note -> {}).get(bytes("cron/report"))).isNotNull();
  }

  private void assertRestoredAtLevel4() throws IOException {
    try (DirectorySource restored =
        DirectorySource.read(directory, false, false, quiet, note -> {})) {
      assertThat(restored.machine().level()).isEqualTo(4);
      assertThat(restored.machine().onlineLimits().bound(Limit.TXN_OPERATIONS)).isEqualTo(1_000);
      assertThat(largeValues(restored))
          .containsExactlyInAnyOrder("a".repeat(70_000), "b".repeat(5_000), "o".repeat(20_000));
      assertUsers(restored.machine().auth(), "alice", "root");
    }
  }

  private static void assertUsers(AuthState auth, String... names) {
    assertThat(auth.isEnabled()).isTrue();
    assertThat(auth.users()).extracting(User::name).containsExactlyInAnyOrder(names);
    User alice = auth.user("alice");
    assertThat(BCrypt.checkpw("alice-password", EntryDescription.text(alice.passwordHash())))
        .isTrue();
    assertThat(alice.roles()).containsExactly("web");
    assertThat(auth.role("web").permissions())
        .containsExactly(new Permission(bytes("large/"), bytes("large0"), Access.READ_WRITE));
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private KvStateMachine state(boolean uncommitted, Consumer<String> notes) {
    try (DirectorySource source =
        DirectorySource.read(directory, uncommitted, false, quiet, notes)) {
      return source.machine();
    }
  }

  private List<String> largeValues(RestoreSource source) {
    List<String> values = new ArrayList<>();
    source.copyValues(
        (handle, value) -> values.add(new String(value, StandardCharsets.UTF_8)), quiet);
    return values;
  }

  /** Restores node 1 of three into the directory, and returns what the tool printed. */
  private String restore(Path source, String... options) {
    List<String> words = new ArrayList<>(List.of("restore", source.toString()));
    words.addAll(List.of("--id=1", "--members=1,2,3", "--cluster=word", "--data-dir=" + directory));
    words.addAll(List.of(options));
    ToolRun run = ToolRun.of(words.toArray()).expect(ExitCode.CLEAN);
    return run.err() + run.out();
  }

  private String restoreFromBucket(String prefix, String cluster) throws IOException {
    MemoryBucket bucket = new MemoryBucket();
    try (InputStream file = getClass().getResourceAsStream("/released/705b1190-bucket.zip");
        ZipInputStream zip = new ZipInputStream(file)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        bucket.uploadTime = entry.getTimeLocal().toInstant(ZoneOffset.UTC);
        bucket.put(new BucketUrl("backups", entry.getName()), zip.readAllBytes());
      }
    }
    ToolRun run =
        ToolRun.in(
                new Surroundings(() -> bucket, file -> null),
                bucket.uploadTime.plusSeconds(60).toEpochMilli(),
                "restore",
                new BucketUrl("backups", prefix),
                "--id=1",
                "--members=1,2,3",
                "--cluster=" + cluster,
                "--data-dir=" + directory)
            .expect(ExitCode.CLEAN);
    return run.err() + run.out();
  }

  private List<String> restoredLargeValues() {
    try (DirectorySource restored =
        DirectorySource.read(directory, false, false, quiet, note -> {})) {
      return largeValues(restored);
    }
  }

  private static List<String> contents(EntrySource entries) {
    return contents(entries, "");
  }

  private static List<String> contents(EntrySource entries, String prefix) {
    List<String> found = new ArrayList<>();
    entries.scan(
        KeyRange.prefix(bytes(prefix)),
        false,
        entry -> found.add(entry.keyText() + "=" + EntryDescription.text(entry.value().bytes())));
    return found;
  }

  static void unpack(String archive, Path target) throws IOException {
    try (InputStream file = ReleasedDataTest.class.getResourceAsStream("/released/" + archive);
        ZipInputStream zip = new ZipInputStream(file)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Files.copy(zip, target.resolve(entry.getName()));
      }
    }
  }
}
