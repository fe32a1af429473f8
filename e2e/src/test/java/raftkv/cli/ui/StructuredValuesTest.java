package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import raftkv.cli.ui.Visitor.Shown;
import raftkv.cli.undo.Diff;
import raftkv.client.Keys;
import raftkv.client.KvValue;
import raftkv.client.Lifetime;
import raftkv.client.WriteOptions;

/** Values that the pages treat specially: JSON, Kubernetes objects and secrets. */
class StructuredValuesTest extends SharedBrowser {
  private static Shown preview(String stored, UnaryOperator<String> edit) {
    client.put("json", stored);
    Shown editor = visitor.get("edit?key=json");
    return editor.press("Preview", "value", edit.apply(editor.textArea()));
  }

  private static String saved(String stored, UnaryOperator<String> edit) {
    assertThat(preview(stored, edit).press("Save").text()).contains("Saved");
    return client.get("json").entry().value().toText();
  }

  @Test
  void jsonIsIndentedWithoutChangingItsTokens() {
    assertThat(JsonText.indent(" {\"a\":[1.10,{}],\"\\\",\":null}"))
        .isEqualTo("{\n  \"a\": [\n    1.10,\n    {}\n  ],\n  \"\\\",\": null\n}");
    for (String other :
        List.of("", "1", "{\"a\"}", "[1,]", "[1] x", "[\"\\", "[\"\\q\"]", "[".repeat(100_000))) {
      assertThat(JsonText.indent(other)).isNull();
    }
  }

  @Test
  void jsonIsEditedIndentedAndKeepsItsOwnSpacing() {
    for (String stored :
        List.of(
            "{\"a\":1.10,\"b\":[\"\\u00e9 é\",2e0]}",
            "{\"a\": 1.10, \"b\": [\"\\u00e9 é\", 2e0]}\n",
            "\t{ \"a\" :  1.10,\"b\":\t[\"\\u00e9 é\" ,2e0 ] }\r\n")) {
      assertThat(preview(stored, text -> text).textArea()).startsWith("{\n  \"a\": 1.10,\n");
      assertThat(saved(stored, text -> text)).isEqualTo(stored);
      assertThat(saved(stored, text -> text.replace("1.10", "5").replace("2e0", "null")))
          .isEqualTo(stored.replace("1.10", "5").replace("2e0", "null"));
    }
    UnaryOperator<String> add = text -> text.replace("1\n", "1,\n  \"b\": [\n1,\n2]\n");
    assertThat(saved("{\"a\":1}", add)).isEqualTo("{\"a\":1,\"b\":[1,2]}");
    assertThat(saved("{\"a\": 1}\n", add)).isEqualTo("{\"a\": 1, \"b\": [1, 2]}\n");
    assertThat(saved("{\n\t\"a\":1\n}", text -> text.replace('1', '2')))
        .isEqualTo("{\n\t\"a\":2\n}");
  }

  @Test
  void thePreviewWarnsIfJsonNoLongerParses() {
    UnaryOperator<String> comma = text -> text.replace("1", "1,");
    assertThat(preview("{\"a\":1}", comma).text())
        .contains("no longer valid JSON", "line 3, column 1", "saved as typed");
    assertThat(preview("{\"a\":1}", comma).all("<mark>([^<]*)")).containsExactly(",");
    assertThat(saved("{\"a\":1}", comma)).isEqualTo("{\n  \"a\": 1,\n}");
    assertThat(preview("[\n1]", comma).text())
        .contains("no longer valid JSON", "line 2, column 3")
        .doesNotContain("as typed");
    assertThat(preview("[1]", text -> "5").text()).doesNotContain("valid JSON");
    assertThat(preview("[1", comma).text()).doesNotContain("valid JSON");
  }

  @Test
  void theFormatButtonsKeepTheSpacingOfJson() {
    Shown text = preview("{\"a\": 1}", same -> same).press("Text");
    assertThat(text.textArea()).isEqualTo("{\"a\": 1}");
    assertThat(text.press("JSON").textArea()).isEqualTo("{\n  \"a\": 1\n}");
    Shown refused = text.press("JSON", "value", "{");
    assertThat(refused.status).isEqualTo(400);
    assertThat(refused.textArea()).isEqualTo("{");
  }

  @Test
  void jsonIsIndentedUpToALimit() {
    String largest = "[\"" + "x".repeat(Diff.MAX_BYTES - 4) + "\"]";
    assertThat(JsonSpacing.needsIndenting(Keys.toBytes(largest))).isTrue();
    assertThat(JsonSpacing.needsIndenting(Keys.toBytes(largest + " "))).isFalse();
    assertThat(JsonSpacing.restore("[" + "[],".repeat(100_000) + "[]]", null)).isNull();
  }

  /** A message whose fields 1, 2, ... are these strings or messages. */
  private static ByteString message(Object... fields) {
    UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
    for (int i = 0; i < fields.length; i++) {
      ByteString field =
          fields[i] instanceof String text ? ByteString.copyFromUtf8(text) : (ByteString) fields[i];
      message.addField(i + 1, UnknownFieldSet.Field.newBuilder().addLengthDelimited(field).build());
    }
    return message.build().toByteString();
  }

  private static byte[] pod() {
    ByteString envelope = message(message("v1", "Pod"), message(message("web", "", "shop")));
    return ByteString.copyFromUtf8("k8s\0").concat(envelope).toByteArray();
  }

  @Test
  void aKubernetesObjectIsNamedAndCannotBeEdited() {
    String manifest =
        "{\"apiVersion\":\"a/v1\",\"x\":{\"kind\":\"no\"},\"y\":\"kind\",\"kind\":\"Zone\","
            + "\"metadata\":{\"name\":\"eu\"%s}}";
    Shown earlier = visitor.get("edit?key=/registry/pod");
    client.put("/registry/pod", KvValue.of(pod()), Lifetime.UNLIMITED, WriteOptions.DEFAULT);
    client.put("/registry/zone", manifest.formatted(",\"uid\":\"1\""));
    client.put("/registry/secrets", "k8s:enc:aescbc:v1:key1:data");
    client.put("manifest", manifest.formatted(""));

    assertThat(visitor.get("?prefix=/registry/").text())
        .contains("pod Pod shop/web", "zone Zone eu", "secrets Encrypted object");
    assertThat(visitor.get("key?key=/registry/pod").text())
        .contains("Kubernetes kind Pod Name web Namespace shop");
    for (String name : List.of("pod", "zone", "secrets")) {
      assertThat(visitor.get("edit?key=/registry/" + name).html)
          .contains("Kubernetes kind")
          .doesNotContain("<textarea", ">Edit<");
    }
    assertThat(earlier.press("Preview", "value", "mine").text()).contains("Change it with kubectl");
    assertThat(visitor.get("edit?key=manifest").textArea()).contains("Zone");
  }

  @Test
  void aTruncatedKubernetesObjectIsAnOrdinaryValue() {
    byte[] whole = pod();
    int afterType = 4 + message(message("v1", "Pod")).size();
    for (int length = 0; length < whole.length; length++) {
      KubernetesObject object = KubernetesObject.of(Arrays.copyOf(whole, length));
      assertThat(object)
          .isEqualTo(length == afterType ? new KubernetesObject("Pod", "", "") : null);
    }
  }

  @Test
  void secretsAreKnownByTheirNames() {
    List<String> secrets =
        List.of(
            "DB_PASSWORD",
            "secrets/db",
            "pay.api-key",
            "authToken",
            "tls.key",
            "db.pwd",
            "DB_PASS",
            "dbPass",
            "dbPwd",
            "passFile");
    List<String> others = List.of("compass", "BYPASS", "maxPassengers", "key", "keys/primary-key");
    for (List<String> keys : List.of(secrets, others)) {
      for (String key : keys) {
        client.put(key, "v");
        boolean isMasked = visitor.get(Place.key(key).link()).html.contains("<details");
        assertThat(isMasked).as(key).isEqualTo(secrets.contains(key));
      }
    }
  }

  @Test
  void theEditorMasksOnlyASecretThatExists() {
    Shown empty = visitor.get("edit?key=new/password");
    assertThat(empty.html).doesNotContain("data-masked");
    empty.press("Preview", "value", "hunter2").press("Save");

    assertThat(visitor.get("edit?key=new/password").html).contains("data-masked");
  }
}
