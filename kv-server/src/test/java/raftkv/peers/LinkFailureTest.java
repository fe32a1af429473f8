package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class LinkFailureTest {
  @Test
  void causeIsNamedInAWordOrTwo() {
    assertThat(words(new ConnectException("Connection refused: /127.0.0.1:9001")))
        .isEqualTo("refused");
    assertThat(words(new UnknownHostException("node9"))).isEqualTo("unknown host");
    assertThat(words(new IOException("Connection reset by peer"))).isEqualTo("closed");
  }

  @Test
  void translatedMessagesGiveTheSameWords() {
    assertThat(words(new ConnectException("Bağlantı reddedildi"))).isEqualTo("refused");
    assertThat(words(new IOException("Veri alınamıyor"))).isEqualTo("closed");
  }

  @Test
  void unreachableHostIsNeitherRefusedNorClosed() {
    assertThat(words(new ConnectException("Connection timed out"))).isEqualTo("no answer");
    assertThat(words(new SocketException("Network is unreachable"))).isEqualTo("io exception");
  }

  @Test
  void refusedCertificateIsNamed() {
    SSLHandshakeException refused = new SSLHandshakeException("General problem");
    refused.initCause(new CertificateException("the certificate is of node 3, not of node 2"));

    assertThat(words(refused)).isEqualTo("TLS: the certificate is of node 3, not of node 2");
  }

  @Test
  void causeWithoutAMessageIsStillDescribed() {
    SSLHandshakeException refused = new SSLHandshakeException("Insufficient buffer");
    refused.initCause(new BufferUnderflowException());

    assertThat(words(refused)).isEqualTo("TLS: Insufficient buffer");
    assertThat(words(new ConnectException())).isEqualTo("refused");
  }

  @Test
  void unknownCauseTakesOneLine() {
    Status status = Status.UNAVAILABLE.withDescription("IO exception\nChannel Pipeline: [a, b]");

    assertThat(LinkFailure.words(status)).isEqualTo("io exception");
  }

  private static String words(Exception cause) {
    return LinkFailure.words(Status.UNAVAILABLE.withDescription("io exception").withCause(cause));
  }
}
