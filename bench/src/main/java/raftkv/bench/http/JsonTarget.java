package raftkv.bench.http;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;
import raftkv.bench.target.Target;

/** etcd's API as JSON over HTTP/1.1, connected to the leader. */
final class JsonTarget implements Target {
  private final ConnectionPool connections;

  private JsonTarget(ConnectionPool connections) {
    this.connections = connections;
  }

  static JsonTarget toLeader(List<String> endpoints) throws IOException, InterruptedException {
    for (String endpoint : endpoints) {
      ConnectionPool connections = new ConnectionPool(endpoint);
      BlockingQueue<String> response = new ArrayBlockingQueue<>(1);
      connections.post("/v3/maintenance/status", "{}", (body, failure) -> response.add(body));
      String status = response.take();
      String leader = field(status, "leader");
      if (leader != null && leader.equals(field(status, "member_id"))) {
        return new JsonTarget(connections);
      }
      connections.close();
    }
    throw new IOException("none of " + endpoints + " leads");
  }

  @Override
  public void put(String key, byte[] value, Ending ending) {
    connections.post(
        "/v3/kv/put",
        request(key, ",\"value\":\"" + Base64.getEncoder().encodeToString(value) + "\""),
        (body, failure) -> ending.ended(null, failure));
  }

  @Override
  public void get(String key, Ending ending) {
    read(request(key, ""), ending);
  }

  @Override
  public void getStale(String key, Ending ending) {
    read(request(key, ",\"serializable\":true"), ending);
  }

  private void read(String request, Ending ending) {
    connections.post(
        "/v3/kv/range",
        request,
        (body, failure) -> {
          String value = field(body, "value");
          ending.ended(value == null ? null : Base64.getDecoder().decode(value), failure);
        });
  }

  private static String request(String key, String moreFields) {
    String encoded = Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8));
    return "{\"key\":\"" + encoded + "\"" + moreFields + "}";
  }

  /**
   * The first string with this name, which has to be digits or base64. A JSON parser would take
   * processor time from the servers.
   */
  private static @Nullable String field(String json, String name) {
    String label = "\"" + name + "\":";
    int at = json.indexOf(label);
    if (at < 0) {
      return null;
    }
    int start = json.indexOf('"', at + label.length()) + 1;
    return json.substring(start, json.indexOf('"', start));
  }

  @Override
  public String describe() {
    return "etcd's API as JSON, one connection to the leader per operation in flight";
  }

  @Override
  public void close() {
    connections.close();
  }
}
