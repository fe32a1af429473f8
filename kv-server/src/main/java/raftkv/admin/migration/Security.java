package raftkv.admin.migration;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import raftkv.raft.NodeId;
import raftkv.tls.TlsFault;
import raftkv.tls.TlsFiles;

/** Translates TLS and authentication. Whatever would make the cluster less secure is a blocker. */
record Security(EtcdConfig etcd, Network network, boolean hasAuthentication, Plan plan) {
  private static final long ETCD_TOKEN_SECONDS = 300;
  private static final long MAX_TOKEN_SECONDS = 365 * 86_400;

  void translate() {
    boolean needsCertificate = false;
    if (network.clientUrls().stream().anyMatch(Url::isSecure)) {
      needsCertificate = translateTls();
    } else if (network.encryptsPeerTraffic()) {
      plan.block(
          "etcd encrypts only the traffic between members, but a node has TLS for all or for none."
              + " Move the clients to TLS, or accept unencrypted replication.");
    }
    if (network.hasPeers()) {
      plan.set("cluster-secret-file", "/etc/raftkv/cluster.secret");
    }
    if (network.exposesLocalPort() && !needsCertificate && !hasAuthentication) {
      plan.block(
          "etcd accepts only local clients, but a node shares its port with its peers, so anyone who"
              + " reaches it has full access. Enable authentication, or restrict it with a firewall.");
    }
    translateTokens();
    // One certificate and the cluster secret replace these. Without https URLs, they had no effect.
    etcd.skip("cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls");
    etcd.skip("peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth");
    etcd.skip("peer-auto-tls", "peer-cert-allowed-cn", "peer-cert-allowed-hostname");
  }

  /** Returns whether clients need a certificate. */
  private boolean translateTls() {
    String clientCa = etcd.text("trusted-ca-file");
    // A CA alone makes etcd require certificates, but only this flag makes them name a user.
    boolean namesUsers = etcd.isOn("client-cert-auth");
    boolean needsCertificate = namesUsers || !clientCa.isEmpty();
    translateFiles(clientCa.isEmpty() ? etcd.text("peer-trusted-ca-file") : clientCa);
    plan.set("tls-client-auth", needsCertificate ? "yes" : "no");
    if (needsCertificate && !namesUsers && hasAuthentication) {
      plan.block(
          "etcd runs without --client-cert-auth, but a node logs a client in as the user in its"
              + " certificate's CN. Check that no certificate names a user that it should not.");
    }
    for (Url url : network.clientUrls()) {
      if (!url.isSecure()) {
        plan.block("A node with TLS accepts no plaintext. Move the clients of " + url + " to TLS.");
      }
    }
    for (String name :
        List.of("client-crl-file", "peer-crl-file", "client-cert-allowed-hostname")) {
      if (!etcd.text(name).isEmpty()) {
        plan.block(
            "--%s has no equivalent, so certificates that etcd rejects would be accepted: %s."
                .formatted(name, EtcdFlags.advice("--" + name).orElseThrow()));
      }
    }
    if (etcd.text("tls-min-version").equals("TLS1.3")) {
      plan.block("--tls-min-version is TLS1.3, but nodes also accept TLS 1.2.");
    }
    if (needsCertificate && etcd.text("listen-metrics-urls").contains("https://")) {
      plan.block(
          "The monitoring port serves metrics without a client certificate, even with TLS. Restrict"
              + " it with a firewall, or scrape the client port.");
    }
    return needsCertificate;
  }

  private void translateFiles(String ca) {
    String certificate = etcd.text("cert-file");
    String key = etcd.text("key-file");
    if (certificate.isEmpty() || key.isEmpty()) {
      plan.block(
          "Nodes do not generate certificates, as etcd's --auto-tls does. Create them with"
              + " 'kv-server cert init', and set tls-cert, tls-key and tls-ca.");
      return;
    }
    plan.set("tls-cert", certificate);
    plan.set("tls-key", key);
    if (ca.isEmpty()) {
      plan.block("Nodes verify each other. Set tls-ca to the CA that signed " + certificate + ".");
      return;
    }
    plan.set("tls-ca", ca);
    if (Stream.of(certificate, key, ca).map(Path::of).allMatch(Files::isReadable)) {
      verify(new TlsFiles(Path.of(certificate), Path.of(key), Path.of(ca)));
    } else {
      plan.block(
          "The certificate, its key or the CA cannot be read, so they were not checked. Run this"
              + " check on the member's machine, as a user who can read them.");
    }
  }

  /** Makes the checks of a node's start. */
  private void verify(TlsFiles files) {
    try {
      for (String host : network.hosts()) {
        var unused = files.read(new NodeId(network.id()), host);
      }
    } catch (TlsFault fault) {
      plan.block(fault.sentence() + ".");
    }
  }

  private void translateTokens() {
    long seconds = etcd.number("auth-token-ttl", ETCD_TOKEN_SECONDS);
    if (seconds > 0 && seconds != ETCD_TOKEN_SECONDS) {
      plan.set("token-ttl", Math.min(seconds, MAX_TOKEN_SECONDS) + "s");
    } else if (hasAuthentication) {
      plan.change("An idle login token expires after 12 hours instead of 5 minutes (token-ttl).");
    }
    if (etcd.text("auth-token").startsWith("jwt") && hasAuthentication) {
      plan.block(
          "Nodes accept only their own tokens, not JWTs. Check that every client logs in with a"
              + " password or a certificate.");
    }
  }
}
