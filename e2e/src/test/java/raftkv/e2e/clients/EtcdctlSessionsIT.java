package raftkv.e2e.clients;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** So it is with etcdctl's watches, leases, locks and elections. */
@Tag("long")
class EtcdctlSessionsIT extends ClustersFixture {
  private static final List<String> FORMATS = List.of("simple", "json", "fields");

  @Test
  void watch() {
    saysTheSame(etcdctl -> {
      etcdctl.run("put", "watch/a", "1");
      String first = "--rev=" + etcdctl.revisionOf("watch/a");
      etcdctl.run("put", "watch/a", "2");
      etcdctl.run("del", "watch/a");
      etcdctl.run("put", "watch/a", "3");
      etcdctl.run("put", "watch/last", "4");
      for (String format : FORMATS) {
        etcdctl
            .start("watch", "watch/", "--prefix", "--prev-kv", first, "-w", format)
            .awaitOutput(format.equals("json") ? "d2F0Y2gvbGFzdA==" : "watch/last")
            .interrupt();
      }
      etcdctl
          .start("watch", "watch/a", "watch/z", first, "--", "sh", "-c", "env | grep ETCD_WATCH")
          .awaitOutput("ETCD_WATCH_VALUE=\"4\"")
          .interrupt();
    });
  }

  @Test
  void leases() {
    saysTheSame(etcdctl -> {
      for (String format : FORMATS) {
        etcdctl.run("lease", "grant", "100", "-w", format);
      }
      String lease = etcdctl.lease("100");
      etcdctl.run("put", "lease/a", "1", "--lease", lease);
      for (String format : FORMATS) {
        etcdctl.run("lease", "timetolive", lease, "-w", format);
        etcdctl.run("lease", "timetolive", lease, "--keys", "-w", format);
        etcdctl.run("lease", "keep-alive", lease, "--once", "-w", format);
      }
      etcdctl.start("lease", "keep-alive", lease).awaitOutput("keepalived").interrupt();
      // Not before: etcd lists the keys of a lease in any order.
      etcdctl.run("put", "lease/b", "1", "--lease", lease);
      etcdctl.run("lease", "revoke", lease);
      etcdctl.run("get", "lease/", "--prefix");
      etcdctl.run("lease", "revoke", lease);
      etcdctl.run("lease", "timetolive", lease);
      etcdctl.run("lease", "keep-alive", lease);
      etcdctl.run("lease", "grant", "0");
      etcdctl.run("lease", "grant", "9999999999");
    });
  }

  @Test
  void aKeyEndsWithItsLease() {
    saysTheSame(etcdctl -> {
      etcdctl.run("put", "short", "0");
      String from = "--rev=" + etcdctl.revisionOf("short");
      etcdctl.run("put", "short", "1", "--lease", etcdctl.lease("6"));
      etcdctl.start("watch", "short", from).awaitOutput("DELETE").interrupt();
    });
  }

  @Test
  void lock() {
    saysTheSame(etcdctl -> {
      Etcdctl.Running holder = etcdctl.start("lock", "job").awaitOutput("job/");
      Etcdctl.Running next = etcdctl.start("lock", "job", "--", "echo", "it is my turn");
      etcdctl.awaitKeys("job/", 2);
      holder.interrupt();
      next.awaitOutput("my turn").awaitEnd();
      etcdctl.awaitKeys("job/", 0);
      etcdctl.run("lock", "job", "--ttl=20", "--", "sh", "-c", "exit 3");
    });
  }

  @Test
  void election() {
    saysTheSame(etcdctl -> {
      Etcdctl.Running leader = etcdctl.start("elect", "chief", "first").awaitOutput("first");
      Etcdctl.Running observer = etcdctl.start("elect", "-l", "chief").awaitOutput("first");
      Etcdctl.Running next = etcdctl.start("elect", "chief", "second");
      etcdctl.awaitKeys("chief/", 2);
      leader.interrupt();
      next.awaitOutput("second");
      observer.awaitOutput("second").interrupt();
      next.interrupt();
    });
  }
}
