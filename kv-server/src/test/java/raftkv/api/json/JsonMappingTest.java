package raftkv.api.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.fuzz.Fuzzer;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PutRequest;

/** The parser and the printer, with protobuf's own JSON mapping as the reference. */
class JsonMappingTest {

  private static final List<Descriptors.MethodDescriptor> METHODS =
      Stream.of(
              KVGrpc.getServiceDescriptor(),
              WatchGrpc.getServiceDescriptor(),
              LeaseGrpc.getServiceDescriptor(),
              ClusterGrpc.getServiceDescriptor(),
              MaintenanceGrpc.getServiceDescriptor(),
              AuthGrpc.getServiceDescriptor(),
              LockGrpc.getServiceDescriptor(),
              ElectionGrpc.getServiceDescriptor(),
              KvServiceGrpc.getServiceDescriptor(),
              ClusterServiceGrpc.getServiceDescriptor())
          .flatMap(service -> service.getMethods().stream())
          .map(each ->
              ((ProtoMethodDescriptorSupplier) each.getSchemaDescriptor()).getMethodDescriptor())
          .filter(method -> !method.getName().equals("Pipeline"))
          .toList();

  private static final RequestParser TXN =
      new RequestParser(TxnRequest.getDescriptor(), false, false);
  private static final RequestParser TXNS =
      new RequestParser(TxnRequest.getDescriptor(), true, false);

  private static final List<String> JSON_WORDS =
      List.of(
          "{",
          "}",
          "[",
          "]",
          "\"",
          ",",
          ":",
          "\\",
          "-",
          "0",
          "e",
          ".",
          " ",
          "\n",
          "=",
          "_",
          "null",
          "true",
          "\\u0041",
          "\\ud800",
          "\"x\":[{}],",
          "18446744073709551616");

  private static final Pattern BROKEN_BASE64 = Pattern.compile(":\"[\\w+/=-]*+\\\\[nr]");

  private final Random random = new Random(30);

  @Test
  void everyPathLeadsToAMethod() {
    List<String> known =
        METHODS.stream()
            .map(each -> each.getService().getFullName() + "/" + each.getName())
            .toList();

    assertThat(Routes.all().values()).map(Routes.Route::method).isSubsetOf(known);
    assertThat(Routes.all()).containsKeys("/v1/compare-and-set", "/v1/cluster/state-hash");
  }

  @Test
  void printsEveryResponseAsProtobufDoesInPiecesOfAnySize() throws Exception {
    JsonFormat.Printer reference =
        JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
    for (Descriptors.MethodDescriptor method : METHODS) {
      for (int i = 0; i < 10; i++) {
        Message response = message(method.getOutputType(), 0);
        String expected =
            reference
                .print(response)
                .replace("bytes_value\"", "value_bytes\"")
                .replace("bytes_key\"", "key_bytes\"");

        assertThat(print(response)).isEqualTo(expected + "\n");
      }
    }
  }

  /** Unlike the reference, which also escapes HTML, and has short escapes such as that of a tab. */
  @Test
  void escapesOnlyWhatJsonRequiresWhereverAPieceEnds() {
    String text = "\0\b\t\n\f\r\37\"\\/<'=\177\u0080\u2028😀";
    String escaped = "\\u0000\\u0008\\u0009\\n\\u000c\\u000d\\u001f\\\"\\\\/<'=\177\u0080\u2028😀";
    for (int length = 0; length < 3_200; length++) {
      String plain = "x".repeat(length);

      assertThat(print(GetRequest.newBuilder().setKey(plain + text).build()))
          .isEqualTo("{\"key\":\"" + plain + escaped + "\"}\n");
    }
  }

  @Test
  void skipsAByteOrderMark() throws Exception {
    RequestParser parser = new RequestParser(GetRequest.getDescriptor(), false, true);

    byte[] wire = parse(parser, "\ufeff{\"key\": \"\ufeffk\"}").get(0);

    assertThat(GetRequest.parseFrom(wire).getKey()).isEqualTo("\ufeffk");
  }

  @Test
  void parsesEveryRequestUnderBothNames() throws Exception {
    for (Descriptors.MethodDescriptor method : METHODS) {
      for (int i = 0; i < 10; i++) {
        Descriptor type = method.getInputType();
        Message request = message(type, 0);
        String json = i % 2 == 0 ? JsonFormat.printer().print(request) : print(request);

        byte[] wire = parse(new RequestParser(type, false, true), json).get(0);

        assertThat(DynamicMessage.parseFrom(type, wire)).isEqualTo(request);
      }
    }
  }

  /** Whatever the parser accepts is strict JSON, and means the same to the reference. */
  @Test
  void damagedBodyIsRejectedOrReadAsProtobufReadsIt() throws Exception {
    Fuzzer fuzzer = new Fuzzer(JSON_WORDS);
    Set<String> outcomes =
        fuzzer.run(
            4_000,
            () -> {
              Descriptor type = fuzzer.any(METHODS).getInputType();
              Descriptor chosen = random.nextBoolean() ? type : TxnRequest.getDescriptor();
              byte[] body = print(message(chosen, 1)).getBytes(StandardCharsets.UTF_8);
              return outcomeOf(chosen, fuzzer.mutate(body));
            });

    assertThat(outcomes).contains("accepted", "rejected");
  }

  private static String outcomeOf(Descriptor type, byte[] body) throws IOException {
    byte[] wire;
    try {
      wire = new RequestParser(type, false, false).parse(ByteBuffer.wrap(body)).get(0);
    } catch (MalformedRequest expected) {
      return "rejected";
    }
    String text = new String(body, StandardCharsets.UTF_8);
    DynamicMessage.Builder expected = DynamicMessage.newBuilder(type);
    if (!text.isBlank()) {
      // Gson rejects an unpaired surrogate only in a value that it reads, and not in an unknown
      // field.
      strictly(text.replaceAll("(?i)\\\\ud[89a-f]", "\\\\u00"));
      // Unlike Go's, Java's mapping rejects line breaks in a string that is otherwise base64.
      if (BROKEN_BASE64.matcher(text).find()) {
        return "accepted";
      }
      JsonFormat.parser().ignoringUnknownFields().merge(text, expected);
    }
    assertThat(DynamicMessage.parseFrom(type, wire)).isEqualTo(expected.build());
    return "accepted";
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[]",
        "null",
        "{",
        "{}{}",
        "{}x",
        "{compare:[]}",
        "{'compare':[]}",
        "{\"compare\":[],}",
        "{/**/}",
        "{\"unknown\":01}",
        "{\"unknown\":\"\n\"}",
        "{\"compare\":[],\"compare\":[]}",
        "{\"compare\":{}}",
        "{\"compare\":[null]}",
        "{\"compare\":[{\"range_end\":\"\",\"rangeEnd\":\"\"}]}",
        "{\"compare\":[{\"version\":1,\"mod_revision\":1}]}",
        "{\"compare\":[{\"target\":\"MODD\"}]}",
        "{\"compare\":[{\"key\":\"*\"}]}",
        "{\"compare\":[{\"key\":1234}]}",
        "{\"compare\":[{\"key\":\"YQ== \"}]}",
        "{\"compare\":[{\"target\":1.5}]}",
        "{\"compare\":[{\"version\":1.5}]}",
        "{\"compare\":[{\"version\":1e-1}]}",
        "{\"compare\":[{\"version\":1e19}]}",
        "{\"compare\":[{\"version\":1e999}]}",
        "{\"compare\":[{\"version\":1e999999999}]}",
        "{\"compare\":[{\"version\":1e-999999999}]}",
        "{\"compare\":[{\"version\":\"1.\"}]}",
        "{\"compare\":[{\"version\":\"+1\"}]}",
        "{\"compare\":[{\"version\":\"\"}]}",
        "{\"compare\":[{\"version\":9223372036854775808}]}",
        "{\"success\":[{\"request_put\":{\"prev_kv\":\"true\"}}]}"
      })
  void rejects(String body) {
    assertThatThrownBy(() -> parse(TXN, body))
        .isInstanceOf(MalformedRequest.class)
        .hasMessageNotContainingAny("setStrictness", "http");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "version":30.0                    | "version":30
          "version":3E+1                    | "version":30
          "version":300e-1                  | "version":30
          "version":"3.0e1"                 | "version":30
          "version":-0.0                    | "version":0
          "version":9223372036854775807.0   | "version":9223372036854775807
          "version":-9.007199254740993e15   | "version":-9007199254740993
          "target":2.0                      | "target":"MOD"
          "key":"YQ==\\n"                   | "key":"YQ=="
          "key":"YWJj\\r\\nZA\\r\\n"        | "key":"YWJjZA=="
          "key":"-_8\\n"                    | "key":"+/8="
          """)
  void acceptsOtherSpellings(String field, String canonical) throws Exception {
    String body = "{\"compare\":[{%s}]}";

    assertThat(parse(TXN, body.formatted(field)).get(0))
        .isEqualTo(parse(TXN, body.formatted(canonical)).get(0));
  }

  @Test
  void only401NamesAnAuthenticationScheme() {
    JsonError anonymous = JsonError.of(Status.UNAUTHENTICATED, new Metadata(), false);

    assertThat(anonymous.head().headers()).containsExactly("WWW-Authenticate: Bearer");
    assertThat(JsonError.rejection(403, "refused").head().headers()).isEmpty();
  }

  @Test
  void digitsAreBounded() throws Exception {
    String body = "{\"compare\":[{\"version\":\"1.%s\"}]}";

    assertThat(parse(TXN, body.formatted("0".repeat(64)))).hasSize(1);
    assertThatThrownBy(() -> parse(TXN, body.formatted("0".repeat(65))))
        .hasMessage("'version' must be an integer of type int64");
  }

  @Test
  void rejectsTextThatIsNotUnicode() {
    RequestParser put = new RequestParser(PutRequest.getDescriptor(), false, true);
    byte[] latin1 = "{\"key\":\"é\"}".getBytes(StandardCharsets.ISO_8859_1);

    assertThatThrownBy(() -> parse(put, "{\"key\":\"\\ud800\"}"))
        .hasMessageContaining("Unpaired surrogate");
    assertThatThrownBy(() -> put.parse(ByteBuffer.wrap(latin1))).hasMessageContaining("UTF-8");
  }

  @Test
  void nestingAndRequestsAreBounded() throws Exception {
    int arrays = RequestParser.MAX_NESTING - 1;
    String nested = "[".repeat(arrays) + "]".repeat(arrays);
    String many = "{\"a\":\"}\\\"{\"}\n".repeat(RequestParser.MAX_REQUESTS);

    assertThat(parse(TXN, "{\"a\":" + nested + "}")).hasSize(1);
    assertThatThrownBy(() -> parse(TXN, "{\"a\":[" + nested + "]}")).hasMessageContaining("128");
    assertThat(parse(TXNS, many)).hasSize(RequestParser.MAX_REQUESTS);
    assertThatThrownBy(() -> parse(TXNS, many + "{}")).hasMessageContaining("1024");
  }

  private static List<byte[]> parse(RequestParser parser, String body) throws MalformedRequest {
    return parser.parse(ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)));
  }

  private static JsonElement strictly(String json) {
    JsonReader reader = new JsonReader(new StringReader(json));
    reader.setStrictness(Strictness.STRICT);
    return JsonParser.parseReader(reader);
  }

  private String print(Message message) {
    JsonMessage json =
        new JsonMessage(
            message.getDescriptorForType(), Unpooled.wrappedBuffer(message.toByteArray()), false);
    json.measure();
    ByteBuf out = Unpooled.buffer();
    for (boolean done = false; !done; ) {
      done = json.writeTo(out, out.readableBytes() + 1 + random.nextInt(100));
    }
    assertThat(json.length()).isEqualTo(out.readableBytes());
    return out.toString(StandardCharsets.UTF_8);
  }

  private Message message(Descriptor type, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      // An Any is printed as a plain message, unlike in the reference.
      boolean isAny = field.getFullName().equals("google.rpc.Status.details");
      boolean skipped = isAny || depth > 3 || random.nextInt(3) == 0;
      if (type.getOptions().getMapEntry() || (!skipped && !field.isRepeated())) {
        message.setField(field, value(field, depth));
      } else if (!skipped) {
        // Two random entries of a map could have the same key.
        for (int i = field.isMapField() ? 1 : 1 + random.nextInt(2); i > 0; i--) {
          message.addRepeatedField(field, value(field, depth));
        }
      }
    }
    return message.build();
  }

  private Object value(FieldDescriptor field, int depth) {
    int length = random.nextInt(200) == 0 ? 4_000 : random.nextInt(4);
    return switch (field.getJavaType()) {
      case MESSAGE -> message(field.getMessageType(), depth + 1);
      case STRING -> "a\"\\\n\1é😀".repeat(length);
      case BYTE_STRING -> ByteString.copyFromUtf8("?>ÿ".repeat(length));
      case BOOLEAN -> random.nextBoolean();
      case INT -> length == 0 ? 0 : random.nextInt();
      case LONG -> length == 0 ? 0L : random.nextLong();
      case ENUM ->
          field.getEnumType().getValues().get(length % field.getEnumType().getValues().size());
      case FLOAT, DOUBLE -> throw new AssertionError("no JSON for " + field.getFullName());
    };
  }
}
