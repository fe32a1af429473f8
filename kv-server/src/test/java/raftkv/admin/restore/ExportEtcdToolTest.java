package raftkv.admin.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.restore.OldCluster.bytes;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.DAMAGED;
import static raftkv.errors.ExitCode.IDENTITY;
import static raftkv.errors.ExitCode.UNAVAILABLE;
import static raftkv.errors.ExitCode.USAGE;
import static raftkv.errors.ExitCode.WRITE_FAILED;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.admin.Tools;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.command.Progress;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.ports.DiskFile;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;
import raftkv.state.auth.User;
import raftkv.state.lease.Lease;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.Permission;
import raftkv.state.model.Put;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileDisk;

/** {@code export-etcd}, read back by the import. {@code EtcdExportIT} asks a real etcd. */
final class ExportEtcdToolTest extends ArchiveFixture {
  private static final Bytes HASH = bytes(User.UNMATCHABLE_HASH);

  private final Progress quiet = new Progress(line -> {}, () -> 0);
  private Path outputs;
  private Path output;

  @BeforeEach
  void nameTheOutput() throws IOException {
    outputs = Files.createDirectory(temporary.resolve("outputs"));
    output = outputs.resolve("etcd.db");
  }

  @Test
  void backupAndArchiveGiveTheSameFileWithAllKeysAndLeases() throws IOException {
    old.put("z", LARGE + "first");
    old.archiveBase(archive);
    old.put("lock", LARGE, 7);
    old.put("negative", "", -5);
    old.apply(new Put(null, Bytes.wrap(new byte[] {0, -1}), KvValue.bytes(new byte[] {-1})));
    long newest = old.put("a", LARGE + "last");
    old.apply(new GrantLease(null, 9, 2_001));
    old.archiveLog(archive);

    export(backup()).expect(CLEAN);
    byte[] fromBackup = Files.readAllBytes(output);
    Files.delete(output);
    ToolRun run = export(archive).expect(CLEAN);

    assertThat(output).hasBinaryContent(fromBackup);
    assertThat(run.out()).contains("revision " + (newest + 1) + ", keys: 5, leases: 3");
    assertThat(exported().revision()).isEqualTo(newest + 1);
    assertThat(exported().entries()).isEqualTo(entriesOf(old.machine));
    assertThat(exported().leases()).map(Lease::id).containsExactly(-5L, 7L, 9L);
    assertThat(exported().leases()).map(Lease::ttlMillis).containsExactly(60_000L, 60_000L, 3_000L);
    if (!OS.WINDOWS.isCurrentOs()) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(output)))
          .isEqualTo("rw-------");
    }
    assertThat(outputs.toFile().list()).containsExactly("etcd.db");
  }

  @Test
  void anEarlierPointHasTheUsersOfTheEndAndAHigherRevision() throws IOException {
    old.archiveBase(archive);
    old.change(new AuthChange.AddUser("revoked", HASH));
    long target = old.put("a", LARGE);
    List<KvEntry> then = entriesOf(old.machine);
    old.change(new AuthChange.DeleteUser("revoked"));
    old.change(new AuthChange.AddUser("certificate", Bytes.EMPTY));
    old.change(new AuthChange.AddRole("reader"));
    Permission read = new Permission(bytes("a"), bytes("b"), Access.READ);
    old.change(new AuthChange.GrantPermission("reader", read));
    long end = old.put("a", LARGE + "too late");
    old.archiveLog(archive);

    ToolRun run = export(archive, "--until", target).expect(CLEAN);

    EtcdSnapshot.Contents contents = exported();
    assertThat(contents.entries()).isEqualTo(then);
    assertThat(contents.revision()).isEqualTo(end + 2);
    assertThat(contents.auth().users()).map(User::name).containsExactly("certificate");
    assertThat(contents.auth().users()).noneMatch(User::hasPassword);
    assertThat(contents.auth().role("reader").permissions()).containsExactly(read);
    assertThat(run.err()).contains("user revoked: deleted");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "fb9f2d8",
        "819cb270",
        "5349f795",
        "22489280",
        "49de96e2",
        "0de3e13f",
        "705b1190",
        "b82c7787",
        "a2f2f1a9",
        "4bef4b83"
      })
  void aDirectoryOfAnyReleaseIsExportedWithItsLastWrite(String release) throws IOException {
    Path node = Files.createDirectory(temporary.resolve("node"));
    ReleasedDataTest.unpack(release + ".zip", node);

    export(node).expect(CLEAN);

    try (RestoreSource source = DirectorySource.read(node, true, false, quiet, note -> {})) {
      List<KvEntry> expected = entriesOf(source.machine());
      assertThat(exported().entries())
          .isNotEmpty()
          .zipSatisfy(expected, ExportEtcdToolTest::assertSameButForTheKind);
      long revision = revision();
      assertThat(expected).allMatch(entry -> entry.modIndex() < revision);
      assertThat(exported().auth().isEnabled()).isEqualTo(source.auth().isEnabled());
    }
  }

  @Test
  void aDirectoryIsRefusedUntilItsNodeHasStopped() throws IOException {
    Path node = Files.createDirectory(temporary.resolve("node"));
    ReleasedDataTest.unpack("49de96e2.zip", node);

    DataDirectory running = DataDirectory.open(FileDisk.open(node), new NodeId(1), note -> {});
    ToolRun refused = export(node);
    running.close();

    assertThat(refused.expect(IDENTITY).err()).contains("is in use", "stop");
    assertThat(outputs).isEmptyDirectory();
    export(node).expect(CLEAN);
  }

  @Test
  void aDamagedDirectoryNamesTheCommandThatSalvages() throws IOException {
    Path node = Files.createDirectory(temporary.resolve("node"));
    ReleasedDataTest.unpack("22489280.zip", node);
    Files.delete(node.resolve("values-0000000002.dat"));

    assertThat(export(node).expect(DAMAGED).err()).contains("kv-server restore --skip-damaged");
  }

  /** etcd does not tell text from bytes. */
  private static void assertSameButForTheKind(KvEntry actual, KvEntry expected) {
    assertThat(actual.key()).isEqualTo(expected.key());
    assertThat(List.of(actual.createIndex(), actual.modIndex(), actual.version(), actual.lease()))
        .containsExactly(
            expected.createIndex(), expected.modIndex(), expected.version(), expected.lease());
    if (actual.handle() == null) {
      assertThat(actual.valueArray()).isEqualTo(expected.valueArray());
    } else {
      assertThat(actual.handle().checksum()).isEqualTo(expected.handle().checksum());
    }
  }

  @Test
  void anEmptyStoreHasARevision() throws IOException {
    export(backup()).expect(CLEAN);

    assertThat(exported().entries()).isEmpty();
    assertThat(revision()).isEqualTo(old.machine.revision() + 1);
  }

  @Test
  void aKeyThatOutlivedItsLeaseIsDropped() throws IOException {
    old = new OldCluster(new ClusterId(7, 9), 2);
    long lease = old.machine.leases().freeId(old.index() + 1, 0);
    List<TxnStep> steps =
        List.of(
            store("owner", TxnStep.LeaseChange.OWN, 60_000),
            store("orphan", TxnStep.LeaseChange.ATTACH, lease));
    old.apply(new Txn(null, new TxnBranches(List.of(), steps, List.of())));
    old.put("owner", LARGE);
    old.put("heir", "of the id", lease);

    ToolRun run = export(backup()).expect(CLEAN);

    assertThat(run.err()).contains("dropped keys whose lease no longer exists (1): orphan");
    assertThat(exported().entries()).map(KvEntry::keyText).containsExactly("heir", "owner");
  }

  private static TxnStep store(String key, TxnStep.LeaseChange change, long lease) {
    return new TxnStep.Store(bytes(key), KvValue.text(LARGE), false, change, lease, false);
  }

  @Test
  void badInputLeavesNoFile() throws IOException {
    old.put("a", LARGE);
    Path backup = backup();
    Path etcd = temporary.resolve("etcd.db");
    ToolRun.of("export-etcd", backup, "--output", etcd).expect(CLEAN);

    assertThat(ToolRun.of("export-etcd", backup).expect(USAGE).err()).contains("--output is");
    assertThat(export(backup, "--until=2").expect(USAGE).err()).contains("needs an archive");
    assertThat(export(etcd).expect(IDENTITY).err()).contains("already an etcd snapshot");
    assertThat(export(archive).expect(UNAVAILABLE).err()).contains("does not exist");
    assertThat(export(outputs).expect(IDENTITY).err()).contains("not a cluster member's");
    assertThat(
            ToolRun.of("export-etcd", backup, "--output", output.resolve("x"))
                .expect(UNAVAILABLE)
                .err())
        .contains("is not a writable directory");
    flipABit(backup);
    export(backup).expect(DAMAGED);

    assertThat(outputs).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"etcd.db", "etcd.db.partial"})
  void anExistingFileIsKept(String name) throws IOException {
    Path existing = Files.writeString(outputs.resolve(name), "precious");

    assertThat(export(backup()).expect(USAGE).err()).contains(existing + " already exists");

    assertThat(existing).hasContent("precious");
    assertThat(outputs.toFile().list()).containsExactly(name);
  }

  @Test
  void aFileThatAppearsMeanwhileIsKept() throws IOException {
    ToolRun run = exportWhile(backup(), hook -> write(output, "precious".getBytes(UTF_8)));

    assertThat(run.expect(WRITE_FAILED).err()).contains("file already exists");
    assertThat(output).hasContent("precious");
    assertThat(outputs.toFile().list()).containsExactly("etcd.db");
  }

  @Test
  void aSignalRemovesThePartialFileAtOnce() throws IOException {
    ToolRun run =
        exportWhile(
            backup(),
            hook -> {
              hook.run();
              // Windows may list a deleted file until it is closed.
              if (!OS.WINDOWS.isCurrentOs()) {
                assertThat(outputs).isEmptyDirectory();
              }
            });

    assertThat(run.expect(UNAVAILABLE).err()).contains("interrupted: no file was written");
    assertThat(outputs).isEmptyDirectory();
  }

  @Test
  void aBackupThatIsReplacedMeanwhileLeavesNoFile() throws IOException {
    old.put("a", LARGE, 7);
    Path backup = backup();
    old.apply(new RevokeLease(null, 7));
    byte[] newer = Files.readAllBytes(old.backUpTo(temporary.resolve("newer")));

    ToolRun run = exportWhile(backup, hook -> write(backup, newer));

    assertThat(run.expect(UNAVAILABLE).err()).contains("the source changed");
    assertThat(outputs).isEmptyDirectory();
  }

  /** Runs the action once the partial file exists, and gives it the tool's exit hook. */
  private ToolRun exportWhile(Path source, Consumer<Runnable> action) {
    List<Runnable> hooks = new ArrayList<>();
    LongSupplier clock =
        () -> {
          if (Files.exists(outputs.resolve("etcd.db.partial")) && !hooks.isEmpty()) {
            action.accept(hooks.remove(0));
          }
          return 0;
        };
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    PrintStream printer = new PrintStream(err, true, UTF_8);
    String[] words = {"export-etcd", source.toString(), "--output", output.toString()};
    ExitCode code = Tools.run(words, printer, printer, clock, 0, hooks::add, Surroundings.NONE);
    return new ToolRun(code, "", err.toString(UTF_8));
  }

  private static void write(Path file, byte[] contents) {
    try {
      Files.write(file, contents);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private Path backup() throws IOException {
    return old.backUpTo(temporary.resolve("backup"));
  }

  private ToolRun export(Path source, Object... options) {
    Stream<Object> required = Stream.of("export-etcd", source, "--output", output);
    return ToolRun.of(Stream.concat(required, Stream.of(options)).toArray());
  }

  private long revision() {
    return exported().revision();
  }

  private EtcdSnapshot.Contents exported() {
    try (DiskFile file = quiet.reading(outputs).open("etcd.db")) {
      EtcdSnapshot.Options options = new EtcdSnapshot.Options(false, false, 1 << 30);
      return new EtcdSnapshot(file).read(options, (phase, bytes) -> {}, note -> {});
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
