package raftkv.cli.ui;

import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.client.Keys;
import raftkv.client.KvEntry;

/**
 * A value that kube-apiserver has stored. An edit would bypass its validation, and could leave a
 * value that it cannot decode.
 *
 * @param name empty if the object is encrypted
 * @param namespace empty if the object is encrypted, or belongs to the whole cluster
 */
record KubernetesObject(String kind, String name, String namespace) {
  private static final ByteString PROTOBUF = ByteString.copyFromUtf8("k8s\0");
  private static final int MAX_NAME_CHARS = 253;

  KubernetesObject {
    kind = Page.shorten(kind, MAX_NAME_CHARS);
    name = Page.shorten(name, MAX_NAME_CHARS);
    namespace = Page.shorten(namespace, MAX_NAME_CHARS);
  }

  static @Nullable KubernetesObject in(@Nullable KvEntry entry) {
    return entry == null ? null : of(entry.value().toBytes());
  }

  /** Returns null for any other value. */
  static @Nullable KubernetesObject of(byte[] value) {
    ByteString start = ByteString.copyFrom(value, 0, Math.min(value.length, 16));
    String text = start.toStringUtf8();
    if (start.startsWith(PROTOBUF)) {
      return ofProtobuf(ByteString.copyFrom(value).substring(PROTOBUF.size()));
    }
    if (text.startsWith("k8s:enc:")) {
      return new KubernetesObject("Encrypted object", "", "");
    }
    boolean mayBeJson = text.startsWith("{\"kind\":") || text.startsWith("{\"apiVersion\":");
    return mayBeJson ? ofJson(Keys.of(value)) : null;
  }

  /**
   * Built-in kinds. The envelope has the type (1), with the kind (2), and the object (2). That has
   * the metadata (1), with the name (1) and the namespace (3).
   */
  private static @Nullable KubernetesObject ofProtobuf(ByteString envelope) {
    try {
      String kind = field(field(envelope, 1), 2).toStringUtf8();
      ByteString metadata = field(field(envelope, 2), 1);
      String name = field(metadata, 1).toStringUtf8();
      return kind.isEmpty()
          ? null
          : new KubernetesObject(kind, name, field(metadata, 3).toStringUtf8());
    } catch (IOException malformed) {
      return null;
    }
  }

  /** A missing field is empty. */
  private static ByteString field(ByteString message, int number) throws IOException {
    CodedInputStream in = message.newCodedInput();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == (number << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
        return in.readBytes();
      }
      in.skipField(tag);
    }
    return ByteString.EMPTY;
  }

  /** Custom resources. A manifest that an application has stored has no uid. */
  private static @Nullable KubernetesObject ofJson(String text) {
    if (!JsonText.isDocument(text) || JsonText.stringAt(text, "/metadata/uid") == null) {
      return null;
    }
    String kind = JsonText.stringAt(text, "/kind");
    String name = JsonText.stringAt(text, "/metadata/name");
    String namespace = requireNonNullElse(JsonText.stringAt(text, "/metadata/namespace"), "");
    return kind == null || name == null ? null : new KubernetesObject(kind, name, namespace);
  }

  /** Such as "Pod default/web". */
  String title() {
    String path =
        Stream.of(namespace, name).filter(part -> !part.isEmpty()).collect(Collectors.joining("/"));
    return (kind + " " + path).strip();
  }
}
