package raftkv.admin.etcd;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A record of etcd's bucket {@code members}.
 *
 * @param name empty until the member has started
 */
public record EtcdMember(
    String name, List<String> peerUrls, List<String> clientUrls, boolean isLearner) {

  static EtcdMember parse(Extent record) {
    try {
      String text = new String(record.toArray(), StandardCharsets.UTF_8);
      JsonObject json = JsonParser.parseString(text).getAsJsonObject();
      return new EtcdMember(
          json.has("name") ? json.get("name").getAsString() : "",
          urls(json, "peerURLs"),
          urls(json, "clientURLs"),
          json.has("isLearner") && json.get("isLearner").getAsBoolean());
    } catch (JsonParseException | IllegalStateException | UnsupportedOperationException malformed) {
      throw Damage.at(record.offset(), "a member is malformed");
    }
  }

  private static List<String> urls(JsonObject member, String field) {
    JsonElement urls = member.get(field);
    return urls == null || urls.isJsonNull()
        ? List.of()
        : urls.getAsJsonArray().asList().stream().map(JsonElement::getAsString).toList();
  }
}
