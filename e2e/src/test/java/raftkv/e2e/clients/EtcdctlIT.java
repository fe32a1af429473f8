package raftkv.e2e.clients;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** etcdctl's commands on keys say the same about a cluster of ours as about a real etcd. */
@Tag("long")
class EtcdctlIT extends ClustersFixture {
  private static final List<String> FORMATS = List.of("simple", "json", "fields");

  @Test
  void put() {
    saysTheSame(etcdctl -> {
      for (String format : FORMATS) {
        etcdctl.run("put", "put/a", "1", "-w", format);
        etcdctl.run("put", "put/a", "2", "--prev-kv", "-w", format);
        etcdctl.run("get", "put/a", "-w", format);
      }
      etcdctl.runWith("from the input", "put", "put/a");
      String lease = etcdctl.lease("100");
      etcdctl.run("put", "put/a", "3", "--lease", lease);
      etcdctl.run("put", "put/a", "4", "--ignore-lease");
      etcdctl.run("put", "put/a", "--ignore-value", "--lease", lease);
      etcdctl.run("get", "put/a", "-w", "json");
      etcdctl.run("put", "put/absent", "--ignore-value");
      etcdctl.run("put", "put/a", "5", "--lease", "123456");
      etcdctl.run("put", "", "no key");
      etcdctl.run("lease", "revoke", lease);
    });
  }

  @Test
  void get() {
    saysTheSame(etcdctl -> {
      for (String key : List.of("c", "a", "d", "b", "a")) {
        etcdctl.run("put", "get/" + key, "value " + key);
      }
      long revision = etcdctl.revisionOf("get/b");
      etcdctl.run("put", "get/b", "later");
      for (String format : FORMATS) {
        etcdctl.run("get", "get/", "--prefix", "-w", format);
        etcdctl.run("get", "get/", "--prefix", "--limit=2", "-w", format);
        etcdctl.run("get", "get/b", "get/d", "--keys-only", "-w", format);
        etcdctl.run("get", "get/", "--prefix", "--count-only", "-w", format);
        etcdctl.run("get", "get/absent", "-w", format);
      }
      for (String property : List.of("CREATE", "KEY", "MODIFY", "VALUE")) {
        etcdctl.run("get", "get/", "--prefix", "--sort-by=" + property);
        etcdctl.run("get", "get/", "--prefix", "--sort-by=" + property, "--order=DESCEND");
      }
      etcdctl.run("get", "get/", "--prefix", "--print-value-only");
      etcdctl.run("get", "get/a", "--hex");
      etcdctl.run("get", "get/b", "--rev=" + revision, "-w", "json");
      etcdctl.run("get", "get/b", "--rev=" + (revision + 1_000_000));
      etcdctl.run("get", "get/d", "--from-key", "--limit=1");
    });
  }

  @Test
  void delete() {
    saysTheSame(etcdctl -> {
      for (String format : FORMATS) {
        List.of("a", "b", "c", "d").forEach(key -> etcdctl.run("put", "del/" + key, "1"));
        etcdctl.run("del", "del/a", "-w", format);
        etcdctl.run("del", "del/a", "-w", format);
        etcdctl.run("del", "del/b", "del/d", "--prev-kv", "-w", format);
        etcdctl.run("del", "del/", "--prefix", "-w", format);
      }
    });
  }

  @Test
  void transactions() {
    saysTheSame(etcdctl -> {
      etcdctl.run("put", "txn/a", "1");
      long revision = etcdctl.revisionOf("txn/a");
      for (String format : List.of("simple", "json")) {
        etcdctl.runWith(
            """
            value("txn/a") = "1"
            mod("txn/a") = "%d"
            create("txn/a") < "%d"
            version("txn/a") > "0"

            put txn/b "two words"
            get txn/ --prefix
            del txn/d

            get txn/a

            """
                .formatted(revision, revision + 1),
            "txn",
            "-i",
            "-w",
            format);
        etcdctl.runWith(
            "mod(\"txn/a\") = \"0\"\n\nput txn/a 2\n\nput txn/c 3\nget txn/a\n\n",
            "txn",
            "-w",
            format);
      }
      etcdctl.runWith("\nput txn/a 1\nput txn/a 2\n\n\n", "txn");
      etcdctl.run("get", "txn/", "--prefix", "-w", "json");
    });
  }

  @Test
  void compaction() {
    saysTheSame(etcdctl -> {
      etcdctl.run("put", "compact/a", "1");
      long first = etcdctl.revisionOf("compact/a");
      etcdctl.run("put", "compact/a", "2");
      long second = etcdctl.revisionOf("compact/a");
      etcdctl.run("compaction", "" + second);
      etcdctl.run("compaction", "" + first);
      etcdctl.run("compaction", "" + (second + 1_000_000));
      etcdctl.run("get", "compact/a", "--rev=" + first);
      etcdctl.run("get", "compact/a", "--rev=" + second);
      etcdctl.run("watch", "compact/a", "--rev=" + first);
      etcdctl.run("put", "compact/a", "3");
      etcdctl.run("compaction", "--physical", "" + etcdctl.revisionOf("compact/a"));
    });
  }

  @Test
  void aUserNameThatNobodyAsksFor() {
    saysTheSame(etcdctl -> {
      etcdctl.run("auth", "status");
      etcdctl.run("--user=me:secret", "put", "user/a", "1");
      etcdctl.run("--user=me:secret", "get", "user/a");
    });
  }
}
