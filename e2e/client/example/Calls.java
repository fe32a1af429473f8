package example;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import raftkv.client.ClientConfig;
import raftkv.client.Compare;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Lock;
import raftkv.client.TlsConfig;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.Watch;
import raftkv.client.WatchOptions;

/**
 * Makes each kind of call to a single node, without and with TLS. The arguments are the node's
 * address and the directory of a client certificate.
 */
public final class Calls {
  public static void main(String[] args) throws Exception {
    ClientConfig plain = ClientConfig.of(List.of(args[0])).withTimeout(Duration.ofMinutes(1));
    Path files = Path.of(args[1]);
    TlsConfig tls =
        TlsConfig.of(files.resolve("ca.crt"), files.resolve("tls.crt"), files.resolve("tls.key"));
    for (ClientConfig config : List.of(plain, plain.withTls(tls))) {
      try (KvClient client = KvClient.connect(config)) {
        call(client);
      }
    }
  }

  private static void call(KvClient client) throws Exception {
    long index = client.put("key", "unary").modIndex();
    expect("unary", client.get("key").entry().value().toText());

    client.async().put("key", KvValue.of("streamed")).join();
    try (Watch watch = client.watch(KeyRange.prefix("key"), WatchOptions.from(index + 1))) {
      expect("streamed", watch.next().events().get(0).entry().value().toText());
    }

    Txn txn = Txn.when(Compare.value("key", "streamed")).then(TxnOperation.put("key", "swapped"));
    expect(true, client.txn(txn).succeeded());
    try (Lock lock = client.lock("lock")) {
      expect(true, lock.isHeld());
    }
    expect(1, client.cluster().membership().list().join().getMembersCount());
    expect(false, client.auth().isEnabled().join());

    // The reason comes from the error's details, whose classes are in another library.
    try {
      client.put("", "value");
      throw new AssertionError("an empty key was accepted");
    } catch (KvException rejected) {
      expect("KEY_EMPTY", rejected.reason());
    }
  }

  private static void expect(Object expected, Object found) {
    if (!expected.equals(found)) {
      throw new AssertionError("expected " + expected + ", found " + found);
    }
  }
}
