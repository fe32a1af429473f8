package raftkv.client;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import raftkv.pem.Pem;
import raftkv.pem.PemException;

/**
 * The contents of a {@link TlsConfig}'s files.
 *
 * @param chain the client's certificate and its intermediates; empty if it has none
 */
record ClientTls(SslContext context, List<X509Certificate> chain) {
  /** The JDK's default store encrypts the key, which takes longer than a short command. */
  private static final String KEY_STORE = "JKS";

  /**
   * Reads the files.
   *
   * @throws IllegalArgumentException if one is unusable; the message names it
   */
  static ClientTls read(TlsConfig files) {
    try {
      SslContextBuilder builder =
          GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
              .protocols("TLSv1.3", "TLSv1.2")
              .keyStoreType(KEY_STORE)
              .trustManager(new ServerCheck(Pem.read(files.authority()).certificates()));
      Path certificate = files.certificate();
      Path keyFile = files.key();
      if (certificate == null || keyFile == null) {
        return new ClientTls(builder.build(), List.of());
      }
      List<X509Certificate> chain = Pem.read(certificate).certificates();
      PrivateKey key = Pem.read(keyFile).privateKey();
      if (!Pem.isKeyOf(key, chain.get(0))) {
        throw new IllegalArgumentException(
            "the key in "
                + keyFile
                + " does not match the certificate in "
                + certificate
                + Pem.adviceOnOrder(key, chain));
      }
      return new ClientTls(builder.keyManager(key, chain).build(), chain);
    } catch (PemException invalid) {
      throw new IllegalArgumentException(invalid.sentence(), invalid);
    } catch (IOException unusable) {
      throw new IllegalArgumentException("cannot set up TLS: " + unusable.getMessage(), unusable);
    }
  }
}
