package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.proto.kv.v1.DeleteRequest;
import raftkv.proto.kv.v1.FolderUsage;
import raftkv.proto.kv.v1.PrefixUsageRequest;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.SetLimitsRequest;

class PrefixUsageTest {
  private final ServiceFixture node = new ServiceFixture().atNewestLevel();

  @AfterEach
  void stop() {
    node.close();
  }

  private void put(String key, int valueBytes) {
    node.kv.put(PutRequest.newBuilder().setKey(key).setValue("v".repeat(valueBytes)).build());
  }

  private PrefixUsageResponse usage(String prefix, int depth, int limit) {
    return node.cluster.prefixUsage(
        PrefixUsageRequest.newBuilder()
            .setPrefix(ByteString.copyFromUtf8(prefix))
            .setDepth(depth)
            .setLimit(limit)
            .build());
  }

  private static String text(FolderUsage folder) {
    return folder.getPrefix().toStringUtf8()
        + List.of(
            folder.getKeys(),
            folder.getLiveBytes(),
            folder.getHistoryVersions(),
            folder.getHistoryBytes());
  }

  private List<String> folders(String prefix, int depth) {
    return usage(prefix, depth, 0).getFoldersList().stream().map(PrefixUsageTest::text).toList();
  }

  @Test
  void eachKeyAndOldVersionCountsInOneFolder() {
    put("/r/a", 6);
    put("/r/b/1", 94);
    put("/r/b/1", 14);
    put("/r/c", 6);
    put("/r/gone/1", 991);
    node.kv.delete(DeleteRequest.newBuilder().setKey("/r/gone/1").build());
    put("top", 2);
    int tasks = node.workerTasks;

    assertThat(folders("", 1)).containsExactly("/r/[3, 40, 2, 1100]", "[1, 5, 0, 0]");
    assertThat(folders("/r/", 1))
        .containsExactly("/r/gone/[0, 0, 1, 1000]", "/r/b/[1, 20, 1, 100]", "/r/[2, 20, 0, 0]");
    assertThat(folders("nothing", 1)).isEmpty();
    assertThat(node.workerTasks).as("the loop does not scan").isGreaterThan(tasks);
  }

  @Test
  void foldersThatInterleaveHaveOneRowEach() {
    Random random = new Random(1);
    Map<String, Long> versions = new TreeMap<>();
    for (int i = 0; i < 300; i++) {
      StringBuilder key = new StringBuilder("k");
      random.ints(random.nextInt(7), 0, 4).forEach(at -> key.append("//.0".charAt(at)));
      put(key.toString(), 1);
      versions.merge(key.toString().replaceFirst("^((?:[^/]*/){0,3}).*", "$1"), 1L, Long::sum);
    }

    List<Map.Entry<String, Long>> rows = new ArrayList<>();
    for (FolderUsage row : usage("", 3, 1_000).getFoldersList()) {
      rows.add(Map.entry(row.getPrefix().toStringUtf8(), row.getKeys() + row.getHistoryVersions()));
    }
    assertThat(rows).containsExactlyInAnyOrderElementsOf(versions.entrySet());
  }

  @Test
  void theResponseIsBoundedAndItsTotalIsComplete() {
    for (int i = 0; i < 150; i++) {
      put(String.format("%03d/k", i), i);
    }
    AdjustableLimits longKeys = AdjustableLimits.newBuilder().setMaxKeyBytes(2_048).build();
    node.cluster.setLimits(SetLimitsRequest.newBuilder().setLimits(longKeys).build());
    put("z".repeat(1_024) + "/k", 0);

    PrefixUsageResponse usage = usage("", 0, 0);
    assertThat(usage.getFoldersList()).hasSize(100);
    assertThat(text(usage.getFolders(0))).as("too long for a folder").isEqualTo("[1, 1026, 0, 0]");
    assertThat(text(usage.getFolders(99))).isEqualTo("051/[1, 56, 0, 0]");
    assertThat(usage.getOmittedFolders()).isEqualTo(51);
    assertThat(usage.getTotal().getKeys()).isEqualTo(151);
    assertThatThrownBy(() -> usage("", 1, 1_001)).hasMessageContaining("limit exceeds 1000");
    assertThatThrownBy(() -> usage("", -1, 1)).hasMessageContaining("depth exceeds 64");
  }
}
