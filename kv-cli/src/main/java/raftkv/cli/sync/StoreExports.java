package raftkv.cli.sync;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Set;
import java.util.function.Consumer;
import raftkv.cli.common.input.Utf8;
import raftkv.client.Keys;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Reads the JSON exports of Consul and etcdctl, one entry at a time. Their data is in base64. */
final class StoreExports {
  private static final String CONSUL = "'consul kv export'";
  private static final String ETCD = "'etcdctl get --prefix -w json'";

  private final JsonTree reader;
  private final Source source;
  private final String oldPrefix;

  /** Where the current entry starts. */
  private int line = 1;

  StoreExports(SourceText text, Source source, String oldPrefix) {
    this.reader = new JsonTree(text, source);
    this.source = source;
    this.oldPrefix = oldPrefix;
  }

  /** As plain data, an export would replace the configuration by keys such as kvs/0/value. */
  static void refuseAsPlainData(Tree document, Source source) {
    Tree first = document.kind() == Tree.Kind.LIST ? document.get("0") : Tree.NULL;
    // The second spelling is that of Consul's HTTP API.
    if ((first.has("key") && first.has("value")) || (first.has("Key") && first.has("Flags"))) {
      throw source.mistake(
          1,
          "it looks like data from Consul: use --format consul and --strip-prefix; if it is not, put the list under a name");
    }
    if (document.get("header").has("cluster_id")
        || document.get("kvs").get("0").has("mod_revision")) {
      throw source.mistake(1, "it looks like data from etcd: use --format etcd and --strip-prefix");
    }
  }

  void readConsul() {
    var _ = reader.document(json -> readEntries(json, CONSUL, this::addConsul));
  }

  void readEtcd() {
    if (!reader.document(this::readRange) && source.size() > 0) {
      throw source.mistake(line, "no key has a value: export without --keys-only");
    }
  }

  /** Returns whether any entry has a value. */
  private boolean readRange(JsonParser json) {
    expect(json.isExpectedStartObjectToken(), ETCD);
    boolean hasValues = false;
    for (String name = json.nextName(); name != null; name = json.nextName()) {
      json.nextToken();
      if (name.equals("kvs")) {
        hasValues = readEntries(json, ETCD, this::addEtcd);
      } else if (reader.value().text().equals("true") && name.equals("more")) {
        throw source.mistake(reader.line(), "keys are missing: export without --limit");
      }
    }
    return hasValues;
  }

  /** Returns whether any entry has a value. */
  private boolean readEntries(JsonParser json, String program, Consumer<Tree> add) {
    expect(json.isExpectedStartArrayToken(), program);
    boolean hasValues = false;
    while (json.nextToken() != JsonToken.END_ARRAY) {
      line = reader.line();
      Tree entry = reader.value();
      expect(
          !entry.get("key").text().isEmpty() && entry.get("value").kind() == Tree.Kind.SCALAR,
          program);
      hasValues |= entry.has("value");
      add.accept(entry);
    }
    return hasValues;
  }

  private void addConsul(Tree entry) {
    String key = entry.get("key").text();
    expect(entry.has("value") && StandardCharsets.UTF_8.newEncoder().canEncode(key), CONSUL);
    byte[] value = decoded(entry, "value");
    boolean isFolder = key.endsWith("/") && value.length == 0;
    if (!isFolder) {
      source.add(line, source.strip(line, key, oldPrefix), Utf8.value(value), false);
    }
  }

  private void addEtcd(Tree entry) {
    String key = source.strip(line, Keys.of(decoded(entry, "key")), oldPrefix);
    boolean isLeased = !Set.of("", "0").contains(entry.get("lease").text());
    source.add(line, key, Utf8.value(decoded(entry, "value")), isLeased);
  }

  private byte[] decoded(Tree entry, String field) {
    String text = entry.get(field).text();
    try {
      // Both programs pad, and Java's decoder would take most plain words for base64.
      if (text.length() % 4 == 0) {
        return Base64.getDecoder().decode(text);
      }
    } catch (IllegalArgumentException invalid) {
      // Reported below.
    }
    throw source.mistake(line, "the " + field + " is not base64: encode it, or export again");
  }

  private void expect(boolean holds, String program) {
    if (!holds) {
      throw source.mistake(
          line, "this is not the output of " + program + ": export again, or change --format");
    }
  }
}
