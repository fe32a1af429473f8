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

  /** Settings by which etcd refuses TLS connections that a node accepts. */
  private static final List<String> TLS_RESTRICTIONS =
      List.of(
          "client-crl-file",
          "peer-crl-file",
          "client-cert-allowed-cn",
          "client-cert-allowed-hostname",
          "cipher-suites");

  void translate() {
    if (Url.anySecure(network.clientUrls())) {
      translateTls();
    } else if (network.advertisesTls()) {
      plan.risk(
          "advertise-client-urls",
          "The snapshot lists this member with https, but the given settings have no TLS, so the"
              + " node would have none. Pass all of etcd's settings, also the flags in its unit.");
    } else if (network.encryptsPeerTraffic()) {
      plan.risk(
          "listen-peer-urls",
          "etcd encrypts only the traffic between members, but a node has TLS for all or for none."
              + " Move the clients to TLS, or accept unencrypted replication.");
    }
    if (network.hasPeers()) {
      plan.set("cluster-secret-file", "/etc/raftkv/cluster.secret");
    }
    checkMetrics();
    checkHttp();
    translateTokens();
    // One certificate and the cluster secret replace these. Without https URLs, they had no effect.
    etcd.skip("cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls");
    etcd.skip("peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth");
    etcd.skip("peer-auto-tls", "peer-cert-allowed-cn", "peer-cert-allowed-hostname");
  }

  /** A CA alone makes etcd require certificates, but only the flag makes them name a user. */
  private boolean needsCertificate() {
    return etcd.isOn("client-cert-auth") || !etcd.text("trusted-ca-file").isEmpty();
  }

  private void translateTls() {
    String clientCa = etcd.text("trusted-ca-file");
    translateFiles(clientCa.isEmpty() ? etcd.text("peer-trusted-ca-file") : clientCa);
    plan.set("tls-client-auth", needsCertificate() ? "yes" : "no");
    if (clientCa.isEmpty() && plan.has("tls-ca")) {
      // The snapshot cannot show whether the settings are incomplete.
      plan.risk(
          "trusted-ca-file",
          "The given settings have no --trusted-ca-file, so the node would accept clients "
              + (needsCertificate()
                  ? "with a certificate of the peers' CA."
                  : "without a certificate.")
              + " Pass all of etcd's settings, also the flags in its unit.");
    }
    if (needsCertificate() && !etcd.isOn("client-cert-auth") && hasAuthentication) {
      plan.risk(
          "client-cert-auth",
          "etcd runs without --client-cert-auth, but a node logs a client in as the user in its"
              + " certificate's CN. Check that no certificate names a user that it should not.");
    }
    for (Url url : network.clientUrls()) {
      if (!url.isSecure()) {
        plan.block("A node with TLS accepts no plaintext. Move the clients of " + url + " to TLS.");
      }
    }
    for (String name : TLS_RESTRICTIONS) {
      if (!etcd.text(name).isEmpty()) {
        plan.risk(
            name,
            "--%s is not carried over, so the node would accept connections that etcd rejects: %s."
                .formatted(name, EtcdFlags.advice("--" + name).orElseThrow()));
      }
    }
    if (etcd.text("tls-min-version").equals("TLS1.3")) {
      plan.risk("tls-min-version", "--tls-min-version is TLS1.3, but nodes also accept TLS 1.2.");
    }
  }

  private void checkMetrics() {
    String name = "listen-metrics-urls";
    List<Url> urls = Url.parse(name, etcd.list(name, ""));
    if (Url.isWider(Url.commonHost(urls), urls)) {
      plan.risk(
          name,
          ("etcd serves metrics only at " + urls + ", but the monitoring port would listen on all")
              + " addresses. Restrict it with a firewall, or keep one address in http-listen.");
    }
    if (Url.anySecure(urls) && needsCertificate()) {
      plan.risk(
          name,
          "The monitoring port serves metrics without a client certificate, even with TLS. Restrict"
              + " it with a firewall, or scrape the port that serves clients.");
    }
  }

  private void checkHttp() {
    String gateway = "enable-grpc-gateway";
    if (!etcd.text(gateway).isEmpty() && !etcd.isOn(gateway)) {
      plan.risk(gateway, "etcd's JSON API is turned off, but nodes always serve theirs.");
    }
    if (!List.of("", "*").contains(etcd.text("host-whitelist"))) {
      plan.risk(
          "host-whitelist",
          "--host-whitelist is not carried over, so nodes accept requests for other host names.");
    }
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
        var _ = files.read(new NodeId(network.id()), host);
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
