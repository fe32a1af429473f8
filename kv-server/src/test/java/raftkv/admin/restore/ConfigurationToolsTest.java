package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.ports.Rosters.admission;
import static raftkv.ports.Rosters.ids;
import static raftkv.ports.Rosters.listing;
import static raftkv.ports.Rosters.member;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.admin.Tools;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.storage.ValueDirectory;

/**
 * The tools on the directory of node 1, which has become a replica. Its checkpoint at index 27 has
 * the voters 3 and 4; an uncommitted entry after it adds node 5.
 */
final class ConfigurationToolsTest {
  private static final ClusterId OLD_CLUSTER = new ClusterId(7, 9);

  @TempDir Path temporary;

  private Path directory;
  private Path backup;
  private Path target;

  private record Run(String out, String err) {}

  @BeforeEach
  void changeTheMembers() throws IOException {
    ValueDirectory source = new ValueDirectory();
    Roster grown = listing(24, 1, 2, 3, 4);
    Roster shrunk = grown.without(26, new NodeId(1));
    Roster last = shrunk.without(27, new NodeId(2)).with(27, member(1, true));
    source.commit(EntryKind.CONFIG, grown.encode());
    source.commit(EntryKind.ADMIT, admission(4).encode());
    source.commit(EntryKind.CONFIG, shrunk.encode());
    source.commit(EntryKind.CONFIG, last.encode());
    source.checkpoint();
    source.commit(EntryKind.CONFIG, last.with(28, member(5, false)).encode());
    backup = Files.write(temporary.resolve("backup"), source.backup());
    directory = source.copyTo(temporary.resolve("node1"));
    target = temporary.resolve("restored");
  }

  @Test
  void walDumpShowsEachRoster() {
    assertThat(run("wal-dump", directory.toString()).out)
        .containsPattern("entry index=28 term=1 kind=CONFIG bytes=\\d+ members: ")
        .contains(
            "members: 1=kv1:9001 (replica), 3=kv3:9001, 4=kv4:9001, 5=kv5:9001;"
                + " removed: 2 at index 27\n");
  }

  @Test
  void snapshotDumpShowsRolesAddressesAndRemovedIds() {
    assertThat(run("snapshot-dump", backup.toString()).out)
        .contains(
            "backup:64 configuration index=27 voters=2 learners=1\n",
            "backup:64 member node=1 role=replica address=kv1:9001\n",
            "backup:64 removed node=2 index=27\n")
        .containsPattern("node=4 incarnation=\\S+ byAdmission=false role=voter address=kv4:9001");
    assertThat(run("snapshot-dump", "--json", backup.toString()).out)
        .contains("\"type\":\"member\",\"node\":1,\"role\":\"replica\",\"address\":\"kv1:9001\"}");
  }

  @Test
  void verifyShowsTheCommittedConfigurationAndPendingChanges() {
    assertThat(run("verify", directory.toString()).out)
        .contains(" lastTerm=1 lastIndex=28 uncommitted=1\n", "faults=0 intact")
        .containsOnlyOnce(" configuration ")
        .contains(".:0 configuration index=27 voters=2 learners=1\n")
        .containsOnlyOnce(" pending ")
        .contains(" pending index=28 kind=CONFIG members: 1=kv1:9001 (replica), ");
  }

  /** Safety rule 13.21. Node 2 was removed, node 1 was a replica, and node 7 is new. */
  @Test
  void aRestoredClusterKnowsNoOldAddress() throws IOException {
    for (Path source : List.of(backup, directory)) {
      target = temporary.resolve("from-" + source.getFileName());
      assertThat(restore(source, "1,2,7").out).contains(": 20 keys");

      Membership restored = restored();
      assertThat(restored.voters()).isEqualTo(ids(1, 2, 7));
      assertThat(restored.roster()).isNull();
      assertThat(contents(target).values()).noneMatch(file -> file.contains(":9001"));
      assertThat(run("verify", target.toString()).out).contains("configuration index=0 voters=3");
    }
  }

  /** Safety rule 13.13: under the old id, the new leader would compete with the old cluster's. */
  @Test
  void aSurvivorStartsANewClusterAndStaysUntouched() throws IOException {
    Map<String, String> before = contents(directory);

    Run run = restore(directory, "1");

    assertThat(
            run.err
                .lines()
                .map(line -> line.replaceAll("^kv-server restore: |(?<=is from) .*", "")))
        .containsExactly(
            "source: node 1 of cluster " + OLD_CLUSTER,
            "members at index 28: voters 3, 4; learners 1, 5",
            "last entry: term 1, index 28; entries not known to be committed: 1, kept: 1",
            "warning: writes after index 28 are lost; restore from the survivor with the highest"
                + " last term, then index",
            "warning: never start a member of the old cluster from its old directory again",
            "new client ids need a session_start until you run 'kv-cli forget-client-ids'; do that"
                + " once no program will retry a write from before",
            "the last restored write is from");
    assertThat(restored().clusterId()).isNotEqualTo(OLD_CLUSTER);
    assertThat(restored().allMembers()).isEqualTo(ids(1));
    assertThat(contents(directory)).isEqualTo(before);
  }

  @Test
  void theReportTellsTheLastEntryFromTheLastRestoredOne() {
    assertThat(restore(directory, "1", "--uncommitted=false").err)
        .contains(
            "left out: entries 28 to 28",
            "members at index 27: voters 3, 4; learners 1\n",
            "last entry: term 1, index 28;",
            "writes after index 27 are lost");
  }

  private Run restore(Path source, String members, String... more) {
    List<String> words = new ArrayList<>(List.of("restore", source.toString(), "--id=1"));
    words.addAll(List.of("--members=" + members, "--cluster=word", "--data-dir=" + target));
    words.addAll(List.of(more));
    return run(words.toArray(String[]::new));
  }

  private Membership restored() {
    Progress quiet = new Progress(line -> {}, () -> 0);
    try (RestoreSource state = DirectorySource.read(target, false, false, quiet, line -> {})) {
      return state.machine().membership();
    }
  }

  private static Run run(String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    ExitCode code =
        Tools.run(
            arguments,
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    Run run = new Run(out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    assertThat(code).as("%s", run).isEqualTo(ExitCode.CLEAN);
    return run;
  }

  private static Map<String, String> contents(Path directory) throws IOException {
    Map<String, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        contents.put(file.toString(), Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return contents;
  }
}
