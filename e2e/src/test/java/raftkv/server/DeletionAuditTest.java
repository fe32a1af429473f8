package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.server.NodeWithUsers.PREFIX;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The audit log says who deleted a range, whichever way the request came. */
@Tag("long")
class DeletionAuditTest {
  private static final String RANGE = "[{\"key\":\"a/\",\"range_end\":\"a0\",\"deleted\":2}]";
  private static final String DELETE = "{'request_delete_range':{" + PREFIX + "}}";

  @TempDir private Path directory;

  @Test
  void everyWayToDeleteARangeIsRecordedAndNothingElse() throws IOException {
    try (NodeWithUsers node = new NodeWithUsers(directory)) {
      ApiClient operator = node.operator;
      fill(operator).ok("KV/DeleteRange", "{" + PREFIX + "}");
      node.enable();
      ApiClient ann = node.newUser("ann", "readers", "writers");

      fill(ann).ok("KV/DeleteRange", "{" + PREFIX + "}");
      fill(ann).ok("KvService/DeleteRange", "{'prefix':'a/'}");
      fill(ann).ok("KvService/Pipeline", "{'calls':[{'delete_range':{'prefix':'a/'}}]}");
      fill(ann).ok("KV/Txn", "{'success':[{'request_txn':{'success':[" + DELETE + "]}}]}");
      assertThat(fill(ann).httpError("KV/DeleteRange", "{" + PREFIX + "}")).isEmpty();
      fill(operator).ok("KV/DeleteRange", "{" + PREFIX + "}");
      // An empty range, a branch that is not taken, a single key, and a denied request.
      ann.ok("KV/DeleteRange", "{" + PREFIX + "}");
      fill(ann).ok("KV/Txn", "{'failure':[" + DELETE + "]}");
      ann.ok("KV/DeleteRange", "{'key':'<a/1>'}");
      assertThat(ann.error("KV/DeleteRange", "{'key':'<a>','range_end':'<z>'}")).isNotEmpty();
      // Lines are written in order, and a change of users waits for its line.
      operator.ok("Auth/RoleAdd", "{'name':'last'}");

      List<JsonObject> lines = deletions(node);
      assertThat(lines)
          .map(line -> line.get("user").getAsString() + " " + line.get("method").getAsString())
          .containsExactly(
              "ann etcdserverpb.KV/DeleteRange",
              "ann kv.v1.KvService/DeleteRange",
              "ann kv.v1.KvService/Pipeline",
              "ann etcdserverpb.KV/Txn",
              "ann etcdserverpb.KV/DeleteRange",
              "alice etcdserverpb.KV/DeleteRange");
      assertThat(lines).map(line -> line.get("ranges").toString()).containsOnly(RANGE);
      assertThat(lines)
          .map(line -> line.get("index").getAsLong())
          .isSorted()
          .doesNotHaveDuplicates();
    }
  }

  @Test
  void deletionThatReturnsLargeValuesIsRecordedWithoutACount() throws IOException {
    try (NodeWithUsers node = new NodeWithUsers(directory)) {
      node.enable();
      node.operator.ok("KV/Put", "{'key':'<a/1>','value':'<%s>'}".formatted("v".repeat(200_000)));

      node.operator.ok("KV/DeleteRange", "{" + PREFIX + ",'prev_kv':true}");
      node.operator.ok("Auth/RoleAdd", "{'name':'last'}");

      assertThat(deletions(node))
          .singleElement()
          .asString()
          .contains("\"range_end\":\"a0\"}],\"index\":", "\"outcome\":\"APPLIED\"");
    }
  }

  @Test
  void forgettingTheClientIdsIsRecordedBeforeItsResponse() throws IOException {
    try (NodeWithUsers node = new NodeWithUsers(directory)) {
      node.operator.ok("ClusterService/ForgetClientIds", "{}");

      assertThat(Files.readAllLines(node.dataDirectory.resolve(AuditFile.NAME)))
          .last()
          .asString()
          .contains("kv.v1.ClusterService/ForgetClientIds", "\"outcome\":\"APPLIED\"");
    }
  }

  private static ApiClient fill(ApiClient client) {
    client.ok("KV/Put", "{'key':'<a/1>'}");
    client.ok("KV/Put", "{'key':'<a/2>'}");
    return client;
  }

  private static List<JsonObject> deletions(NodeWithUsers node) throws IOException {
    return Files.readAllLines(node.dataDirectory.resolve(AuditFile.NAME)).stream()
        .map(line -> JsonParser.parseString(line).getAsJsonObject())
        .filter(line -> line.get("event").getAsString().equals("delete"))
        .toList();
  }
}
