package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.server.NodeWithUsers.PREFIX;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The audit log says who changed an audited prefix, whichever way the request came. */
@Tag("long")
class WriteAuditTest {
  private static final String FAILS = "'compare':[{'key':'<x>','target':'VERSION','version':9}]";

  private NodeWithUsers node;
  private ApiClient client;
  private int seen;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    node = new NodeWithUsers(directory);
    node.restart("--audit-prefix=a/,a/in/", "--audit-prefix=c/");
    client = node.anonymous;
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void everyApiIsRecordedWithAndWithoutUsersButNoValue() throws IOException {
    client.ok("KV/Put", "{'key':'<a/1>','value':'<hidden>'}");
    node.enable();
    ApiClient ann = node.newUser("ann", "readers", "writers");
    ann.ok("KvService/Put", "{'key':'a/2','value':'hidden'}");
    ann.ok("KvService/Pipeline", "{'calls':[{'put':{'key':'a/3','value':'hidden'}}]}");
    ann.ok("KvService/CompareAndSet", "{'key':'a/4','expected_absent':true,'value':'hidden'}");
    ann.ok("KvService/Delete", "{'key':'a/4'}");
    assertThat(ann.httpError("KvService/Put", "{'key':'a/5','value':'hidden'}")).isEmpty();
    assertThat(ann.httpError("KV/DeleteRange", "{" + PREFIX + "}")).isEmpty();
    assertThat(ann.error("KV/Put", "{'key':'<c/1>'}")).isEqualTo(NodeWithUsers.DENIED);

    assertThat(newEvents("user", "method", "key", "keys"))
        .containsExactly(
            " etcdserverpb.KV/Put a/1 1",
            "ann kv.v1.KvService/Put a/2 1",
            "ann kv.v1.KvService/Pipeline a/3 1",
            "ann kv.v1.KvService/CompareAndSet a/4 1",
            "ann kv.v1.KvService/Delete a/4 1",
            "ann kv.v1.KvService/Put a/5 1",
            "ann etcdserverpb.KV/DeleteRange a/ 4");
    assertThat(node.dataDirectory.resolve(AuditFile.NAME))
        .content()
        .doesNotContain("hidden")
        .contains("\"event\":\"delete\"");
  }

  @Test
  void onlyWhatRanInsideAPrefixIsCounted() throws IOException {
    String nested = "{'request_txn':{%s,'success':[%s],'failure':[%s,%s]}}";
    String steps = nested.formatted(FAILS, put("a/no"), put("a/in/1"), put("c/1"));
    client.ok("KV/Txn", "{'success':[%s,%s,%s]}".formatted(put("b"), steps, put("a/2")));
    client.ok(
        "KV/Txn", "{%s,'success':[%s],'failure':[%s]}".formatted(FAILS, put("a/no"), put("c/2")));
    // Inside a prefix; across the end of one; across the start of one; and across all.
    client.ok("KV/DeleteRange", "{'key':'<a/2>','range_end':'<a/3>'}");
    client.ok("KV/DeleteRange", "{'key':'<a/i>','range_end':'<b0>'}");
    client.ok("KV/DeleteRange", "{'key':'<b>','range_end':'<c/2>'}");
    client.ok("KV/DeleteRange", "{'key':'AA==','range_end':'AA=='}");
    client.ok("KV/Put", "{'key':'YS8K/yI='}");

    assertThat(newEvents("key", "keys"))
        .containsExactly("a/in/1 3", "c/2 1", "a/2 1", "a/i -", "c/ -", "a/ -", "a/\n\u00ff\" 1");
  }

  @Test
  void requestsThatChangeNoAuditedKeyAreNotRecorded() throws IOException {
    String large = "v".repeat(200_000);
    client.ok("KV/Put", "{'key':'<a/1>','value':'<%s>'}".formatted(large));
    assertThat(newEvents("key")).containsExactly("a/1");

    client.ok("KV/Put", "{'key':'<a>'}");
    client.ok("KV/Put", "{'key':'<a0>'}");
    client.ok("KV/DeleteRange", "{'key':'<a0>','range_end':'<c/>'}");
    client.ok("KV/DeleteRange", "{'key':'<c/>','range_end':'<c0>'}");
    client.ok("KvService/Delete", "{'key':'a/absent'}");
    client.ok("KvService/Delete", "{'key':'a/1','expected_mod_index':1}");
    client.ok("KvService/CompareAndSet", "{'key':'a/1','expected_absent':true,'value':'v'}");
    // The result has a large value, so it does not travel with the outcome.
    String get = "{'request_range':{'key':'<a/1>'}}";
    client.ok("KV/Txn", "{%s,'success':[%s],'failure':[%s]}".formatted(FAILS, put("a/1"), get));
    client.ok("KvService/Put", "{'key':'b/ttl','value':'v','ttl_ms':600000}");
    assertThat(client.error("KV/Put", "{'key':'<a/absent>','ignore_value':true}")).isNotEmpty();
    assertThat(newEvents("key")).isEmpty();

    client.ok("KV/Put", "{'key':'<a/1>','ignore_lease':true,'prev_kv':true}");
    assertThat(newEvents("key", "keys")).containsExactly("a/1 1");
  }

  @Test
  void leasedPutsAreRecordedButNotTheEndOfTheirLease() throws IOException {
    client.ok("KV/Put", "{'key':'<a/flag>'}");
    client.ok("KvService/Put", "{'key':'a/flag','value':'on','ttl_ms':600000}");
    client.ok("Lease/LeaseGrant", "{'ID':7,'TTL':600}");
    client.ok("KV/Put", "{'key':'<a/leased>','lease':7}");
    client.ok("KV/Put", "{'key':'<a/leased>','ignore_lease':true}");
    client.ok("Lease/LeaseRevoke", "{'ID':7}");

    assertThat(newEvents("event", "key", "keys"))
        .containsExactly(
            "write a/flag 1",
            "write a/flag 1",
            "leased_write a/leased 1",
            "leased_write a/leased 1");
  }

  @Test
  void heartbeatsHideNoOtherWriteOfTheirCaller() throws IOException {
    String heartbeat = "{'request_put':{'key':'<a/up>','lease':7}}";
    client.ok("Lease/LeaseGrant", "{'ID':7,'TTL':600}");
    for (int i = 0; i < 100; i++) {
      client.ok("KV/Txn", "{'success':[%s]}".formatted(heartbeat));
    }
    assertThat(newEvents("event")).hasSizeLessThan(10).containsOnly("leased_write");

    client.ok("KV/Txn", "{'success':[%s,%s]}".formatted(heartbeat, put("a/deploy")));
    client.ok("KV/Txn", "{'success':[%s]}".formatted(heartbeat.replace("up", "deploy")));
    client.ok("KV/Txn", "{'success':[%s]}".formatted(heartbeat.replace("up", "temporary")));

    assertThat(newEvents("event", "key", "keys"))
        .containsExactly("write a/deploy 2", "write a/deploy 1", "leased_write a/temporary 1");
  }

  private static String put(String key) {
    return "{'request_put':{'key':'<" + key + ">'}}";
  }

  /** These fields of each write event since the last call; "-" stands for a missing one. */
  private List<String> newEvents(String... fields) throws IOException {
    // Lines are written in order, and a change of users waits for its line.
    node.operator.ok("Auth/RoleAdd", "{'name':'%s'}".formatted(UUID.randomUUID()));
    List<String> events =
        Files.readAllLines(node.dataDirectory.resolve(AuditFile.NAME)).stream()
            .map(line -> JsonParser.parseString(line).getAsJsonObject())
            .filter(line -> line.get("event").getAsString().endsWith("write"))
            .skip(seen)
            .map(line -> describe(line, fields))
            .toList();
    seen += events.size();
    return events;
  }

  private static String describe(JsonObject line, String... fields) {
    return Arrays.stream(fields)
        .map(field -> line.has(field) ? line.get(field).getAsString() : "-")
        .collect(Collectors.joining(" "));
  }
}
