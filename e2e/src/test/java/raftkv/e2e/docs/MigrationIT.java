package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.e2e.clients.EtcdPrograms;

/** Follows the manual from a real etcd to three nodes, and back. */
@Tag("long")
@Timeout(600)
final class MigrationIT extends ExamplesFixture {
  @Test
  void thereAndBack() throws IOException {
    shell.install(EtcdPrograms.etcd());
    shell.install(EtcdPrograms.etcdctl());
    shell.install(EtcdPrograms.etcdctl().resolveSibling("etcdutl"));
    shell.install("openssl", "cksum");
    addresses.add("etcd1:2379");
    addresses.add("etcd1:2380");
    Job etcd = startEtcd();
    shell.run("ETCDCTL_ENDPOINTS=etcd1:2379 etcdctl put origin etcd");

    // etcdctl rejects a flag if its variable is set too.
    shell.run(block("migrate#steps").with("etcdctl", "env -u ETCDCTL_ENDPOINTS etcdctl"));
    for (int id = 1; id <= 3; id++) {
      shell.run(block("migrate#steps/2").with("/var/lib/raftkv", "data/node1").onNode(id));
    }
    etcd.stop();
    createOwnCertificate();
    List<Job> nodes = startThree(block("migrate#steps/3").with("/var/lib/raftkv", "data/node1"));

    assertThat(shell.run("etcdctl --cacert ca.crt --cert server.crt --key server.key get origin"))
        .isEqualTo("origin\netcd\n");
    rollBack(nodes);
  }

  private void rollBack(List<Job> nodes) throws IOException {
    shell.run("etcdctl --cacert ca.crt --cert server.crt --key server.key put origin raft-kv");
    String tls = "--tls-ca ca.crt --tls-cert server.crt --tls-key server.key";
    shell.run(block("migrate#rollback-to-etcd").with("kv-cli", "kv-cli " + tls));
    nodes.forEach(Job::kill);
    shell.run("mv etcd etcd.old");
    shell.run(
        block("migrate#rollback-to-etcd/2")
            .with("ETCD_DATA_DIR", "etcd")
            .with("NAME", "default")
            .with("MEMBERS", "default=http://etcd1:2380")
            .with("PEER_URL", "http://etcd1:2380"));
    startEtcd();

    assertThat(shell.run("ETCDCTL_ENDPOINTS=etcd1:2379 etcdctl get origin"))
        .isEqualTo("origin\nraft-kv\n");
  }

  private void createOwnCertificate() throws IOException {
    shell.run(
        """
        key='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
        openssl req -x509 $key -subj /CN=ca -keyout ca.key -out ca.crt
        openssl req $key -subj /CN=server -keyout server.key -out server.csr
        printf 'subjectAltName=IP:127.0.0.1\\nextendedKeyUsage=serverAuth,clientAuth\\n' >server.ext
        openssl x509 -req -in server.csr -extfile server.ext -CA ca.crt -CAkey ca.key \\
          -set_serial 1 -out server.crt
        """);
  }
}
