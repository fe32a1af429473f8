package raftkv.net;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.net.inbound.Dismissal;
import raftkv.tls.IdentityCheck;
import raftkv.tls.Subjects;

/**
 * Closes incoming and outgoing connections whose certificate would no longer pass a handshake.
 * Thread-safe.
 */
final class TrustMonitor {
  private final Set<Channel> open = ConcurrentHashMap.newKeySet();
  private final RateLimitedLog warnings;

  private record Peer(List<Certificate> chain, boolean isServer) {}

  TrustMonitor(RateLimitedLog warnings) {
    this.warnings = warnings;
  }

  void add(Channel connection) {
    open.add(connection);
    var _ = connection.closeFuture().addListener(closed -> open.remove(connection));
  }

  /** Validates each distinct chain once. Too slow for the network thread. */
  void closeUntrusted(IdentityCheck trust) {
    closeUntrusted(trust, open);
  }

  /** Checks only these connections. */
  void closeUntrusted(IdentityCheck trust, Collection<Channel> candidates) {
    Map<Peer, List<Channel>> byPeer = new HashMap<>();
    for (Channel connection : candidates) {
      Peer peer = peerOf(connection);
      if (peer != null) {
        byPeer.computeIfAbsent(peer, key -> new ArrayList<>()).add(connection);
      }
    }
    byPeer.forEach((peer, connections) -> {
      try {
        trust.recheck(peer.chain().toArray(new Certificate[0]), peer.isServer());
      } catch (CertificateException untrusted) {
        String holder = Subjects.holder((X509Certificate) peer.chain().get(0));
        warnings.warn(
            "closed a connection",
            "the certificate of "
                + holder
                + " ended: it has expired, or its CA was removed: "
                + Causes.rootMessage(untrusted));
        connections.forEach(Dismissal::cutOffLater);
      }
    });
  }

  /**
   * Closes one link on which this node has presented another certificate than its present one, and
   * which is then dialed again. The peer would close all of them at once when the old one expires.
   */
  void redialOneOutdatedLink(X509Certificate own, Predicate<Channel> isOfMember) {
    for (Channel connection : open) {
      SslHandler tls = connection.pipeline().get(SslHandler.class);
      if (tls == null || !tls.handshakeFuture().isSuccess()) {
        continue;
      }
      Certificate[] presented = tls.engine().getSession().getLocalCertificates();
      boolean isOutdated = presented != null && !presented[0].equals(own);
      if (isOutdated && (tls.engine().getUseClientMode() || isOfMember.test(connection))) {
        Dismissal.cutOffLater(connection);
        return;
      }
    }
  }

  /** Returns null if the other end has not presented a certificate. */
  private static @Nullable Peer peerOf(Channel connection) {
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    if (tls == null || !tls.handshakeFuture().isSuccess()) {
      return null;
    }
    try {
      return new Peer(
          List.of(tls.engine().getSession().getPeerCertificates()),
          tls.engine().getUseClientMode());
    } catch (SSLPeerUnverifiedException anonymous) {
      return null;
    }
  }
}
