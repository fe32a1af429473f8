package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.node.ValueCluster.key;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.StorageFailure;
import raftkv.raft.Bytes;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.SetLimits;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;

/** What a salvage restores and reports after each kind of damage. */
final class SalvageTest extends SalvagedNode {
  @Test
  void aFlippedBitInAValueOfTheLogCostsOnlyThatKey() throws IOException {
    store("k12", LARGE);
    IntStream.range(0, 25).forEach(i -> store("k" + i, LARGE));
    stop();
    damage(written.remove("k12"), 100, 1);

    assertThatThrownBy(node::start).isInstanceOf(StorageFailure.class);

    assertThat(salvage(false)).hasSize(24).isEqualTo(written);
    assertThat(findings()).containsExactly("lost key: k12");
  }

  @Test
  void aLostEntryIsSkippedAndWhatMayDependOnItIsReported() throws IOException {
    store("old", 20);
    store("hit", 20);
    Bytes stale = written.get("hit");
    Bytes lost = store("hit", 40);
    long index = node.machine.appliedIndex();
    swap("hit", "follower");
    swap("old", "rewritten");
    store("rewritten", 20);
    store("new", LARGE);
    stop();
    damage(lost, 10, 0xFF);

    assertThat(salvage(false))
        .containsOnlyKeys("old", "hit", "rewritten", "new")
        .containsEntry("hit", stale)
        .containsEntry("rewritten", written.get("rewritten"))
        .containsEntry("new", written.get("new"));
    assertThat(findings())
        .satisfiesExactly(
            line -> assertThat(line).contains("left out: entries " + index + " to " + index),
            line -> assertThat(line).isEqualTo("uncertain key: follower"),
            line -> assertThat(line).isEqualTo("uncertain key: hit"),
            line -> assertThat(line).contains("mod index below " + index + " may be stale"));
  }

  @Test
  void theFirstEntriesCanBeLostToo() throws IOException {
    write(node, new Put(null, key("first"), KvValue.text("")));
    written.put("first", Bytes.EMPTY);
    store("k", LARGE);
    swap("k", "transaction");
    stop();
    MemoryDisk intact = node.disk;
    String segment = node.files(".wal").get(0);
    byte[] contents = intact.contents(segment);
    int firstPut = new String(contents, StandardCharsets.ISO_8859_1).indexOf("first");

    // Each sector alone: the cluster's settings, the first term, and the rise of the level.
    for (int at = 0; at + 512 < firstPut; at += 512) {
      if (contents[at] != 0) {
        node.disk = intact.afterKill();
        byte[] damaged = contents.clone();
        Arrays.fill(damaged, at, at + 512, (byte) 0);
        node.disk.damage(segment, damaged);

        assertThat(salvage(true)).as("%d %s", at, notes).isEqualTo(written);
        node.kill();
      }
    }
  }

  @Test
  void aRetryOfALostRequestMayReplaceANewerValue() throws IOException {
    Put first = new Put(RequestIdentity.of("slow", 1), key("k"), KvValue.bytes(bytes(40)));
    write(node, first);
    store("k", 20);
    write(node, first);
    stop();
    damage(first.value().bytes(), 10, 0xFF);

    salvage(false);

    assertThat(findings()).contains("uncertain key: k");
  }

  @Test
  void aLostEntryNeverTurnsAuthenticationOffUnasked() throws IOException {
    store("k", 20);
    Bytes secret = enableAuthentication();
    stop();
    damage(secret, 10, 0xFF);

    assertThatThrownBy(() -> salvage(false)).hasMessageContaining("--without-users");

    assertThat(salvage(true)).isEqualTo(written);
    assertThat(notes).anyMatch(line -> line.contains("every client can read and write"));
  }

  @Test
  void aFlippedBitDoesNotTurnAuthenticationOff() throws IOException {
    Bytes secret = enableAuthentication();
    stop();
    damage(secret, 10, 1);

    salvage(false);

    assertThat(node.machine.isAuthEnabled()).isTrue();
    assertThat(findings()).isEmpty();
  }

  @Tag("long")
  @Test
  void aLostEntryAsksForAReviewOfTheUsers() throws IOException {
    Bytes lost = store("k", 40);
    enableAuthentication();
    stop();
    damage(lost, 10, 0xFF);

    salvage(false);

    assertThat(node.machine.isAuthEnabled()).isTrue();
    assertThat(notes).anyMatch(line -> line.contains("roles or authentication may be lost"));
  }

  @Test
  void aFlippedBitInTheOnlyCheckpointCostsNothing() throws IOException {
    fillThreeChunks();
    damage(".snap", written.get("k1000"), 10, 1);

    assertThatThrownBy(node::start).isInstanceOf(StorageFailure.class);

    assertThat(salvage(false)).isEqualTo(written);
    assertThat(findings()).isEmpty();
  }

  @Test
  void aDamagedIdentityCostsNothing() throws IOException {
    store("k", LARGE);
    stop();
    node.disk.damage(DataDirectory.IDENTITY, new byte[28]);

    assertThat(salvage(false)).isEqualTo(written);
    assertThat(findings()).isEmpty();
  }

  @Test
  void aLostChunkOfTheOnlyCheckpointCostsTheKeysInItsRange() throws IOException {
    fillThreeChunks();
    damage(".snap", written.get("k1200"), 10, 0xFF);

    assertThatThrownBy(node::start).isInstanceOf(StorageFailure.class);
    Map<String, Bytes> restored = salvage(false);

    assertThat(findings()).singleElement().asString().startsWith("lost keys: ");
    written.keySet().removeIf(this::isInLostRange);
    assertThat(restored).isEqualTo(written).containsKeys("k1000", "k1399", "later");
  }

  @Test
  void theFirstChunkHoldsTheUsers() throws IOException {
    fillThreeChunks();
    damage(".snap", written.get("k1000"), 10, 0xFF);

    assertThatThrownBy(() -> salvage(false)).hasMessageContaining("--without-users");
    Map<String, Bytes> restored = salvage(true);

    written.keySet().removeIf(this::isInLostRange);
    assertThat(restored).isEqualTo(written).containsKeys("k1200", "k1399", "later");
  }

  @Tag("long")
  @Test
  void commandsOfTheNewestLevelApplyAfterTheLevelIsLost() throws IOException {
    IntStream.range(1000, 1400).forEach(i -> store("k" + i, 400));
    node.checkpoint();
    write(node, new SetLimits(OnlineLimits.of(Map.of(Limit.TXN_OPERATIONS, 200L))));
    store("later", LARGE);
    stop();
    damage(".snap", written.get("k1000"), 10, 0xFF);

    assertThat(salvage(true)).containsKeys("k1399", "later");
    assertThat(node.machine.limits().maxBatchOperations()).isEqualTo(200);
  }

  private void fillThreeChunks() {
    IntStream.range(1000, 1400).forEach(i -> store("k" + i, 400));
    node.checkpoint();
    store("later", LARGE);
    stop();
  }

  private Bytes enableAuthentication() {
    Bytes secret = Bytes.wrap(bytes(AuthChange.TOKEN_SECRET_BYTES));
    write(node, new AuthCommand(new AuthChange.AddUser("root", key("hash"))));
    write(node, new AuthCommand(new AuthChange.GrantRole("root", "root")));
    write(node, new AuthCommand(new AuthChange.Enable(secret)));
    assertThat(node.machine.isAuthEnabled()).isTrue();
    return secret;
  }

  private void damage(Bytes value, int offset, int mask) {
    damage(".wal", value, offset, mask);
  }

  /** Changes a byte of the first copy of a value in files of that type. */
  private void damage(String suffix, Bytes value, int offset, int mask) {
    String wanted = new String(value.toByteArray(), StandardCharsets.ISO_8859_1);
    for (String name : node.files(suffix)) {
      byte[] contents = node.disk.contents(name);
      int at = new String(contents, StandardCharsets.ISO_8859_1).indexOf(wanted);
      if (at >= 0) {
        contents[at + offset] ^= (byte) mask;
        node.disk.damage(name, contents);
        return;
      }
    }
    throw new AssertionError("the value is in no file");
  }
}
