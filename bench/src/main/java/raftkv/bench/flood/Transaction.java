package raftkv.bench.flood;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.StringJoiner;
import raftkv.proto.kv.v1.TxnRequest;

/** A transaction that stores empty values under some keys, and then reads others. */
public record Transaction(List<String> puts, List<String> gets) {
  /** The most operations that a branch may have by default. */
  public static final int MAX_OPERATIONS = 128;

  TxnRequest forKv() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    puts.forEach(key -> txn.addThenBuilder().getPutBuilder().setKey(key).setValue(""));
    gets.forEach(key -> txn.addThenBuilder().getGetBuilder().setKey(key));
    return txn.build();
  }

  /** The request in etcd's API. */
  public raftkv.proto.etcd.TxnRequest forEtcd() {
    var txn = raftkv.proto.etcd.TxnRequest.newBuilder();
    puts.forEach(
        key -> txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8(key)));
    gets.forEach(key ->
        txn.addSuccessBuilder().getRequestRangeBuilder().setKey(ByteString.copyFromUtf8(key)));
    return txn.build();
  }

  String forJson() {
    StringJoiner operations = new StringJoiner(",", "{\"success\":[", "]}");
    puts.forEach(key -> operations.add(json("request_put", key)));
    gets.forEach(key -> operations.add(json("request_range", key)));
    return operations.toString();
  }

  private static String json(String operation, String key) {
    String encoded = Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8));
    return "{\"" + operation + "\":{\"key\":\"" + encoded + "\"}}";
  }
}
