package raftkv.client;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import raftkv.pem.Pem;
import raftkv.pem.PemException;

/**
 * The contents of a {@link TlsConfig}'s files.
 *
 * @param chain the client's certificate and its intermediates; empty if it has none
 * @param texts what the files contained, including the private key
 * @param reloadNote for the end of an error message: why newer files are not used, or empty
 */
record ClientTls(
    SslContext context, List<X509Certificate> chain, Map<Path, String> texts, String reloadNote) {
  /** The JDK's default store encrypts the key, which takes longer than a short command. */
  private static final String KEY_STORE = "JKS";

  /**
   * Reads the files.
   *
   * @throws IllegalArgumentException if one is unusable; the message names it
   */
  static ClientTls read(TlsConfig files) {
    return parse(files, textsOf(files, Map.of()));
  }

  /**
   * Reads the files again, and parses them if they have changed. Keeps the old contents while a
   * file is unusable, the key does not match, or only the old certificate is valid.
   */
  ClientTls renewed(TlsConfig files) {
    try {
      Map<Path, String> found = textsOf(files, texts);
      ClientTls next = found.equals(texts) ? withNote("") : parse(files, found);
      boolean isValid = ServerCheck.expiryOf(next.chain) == null;
      return isValid || ServerCheck.expiryOf(chain) != null ? next : this;
    } catch (IllegalArgumentException unusable) {
      return withNote("; a reload failed: " + unusable.getMessage());
    }
  }

  private ClientTls withNote(String note) {
    return note.equals(reloadNote) ? this : new ClientTls(context, chain, texts, note);
  }

  /** A record's own would print the private key. */
  @Override
  public String toString() {
    return "TLS files " + texts.keySet();
  }

  /** A pipe can be read only once, so it keeps its last text. So does a file that is gone. */
  private static Map<Path, String> textsOf(TlsConfig files, Map<Path, String> last) {
    Map<Path, String> found = new HashMap<>(last);
    try {
      for (Path file : new Path[] {files.authority(), files.certificate(), files.key()}) {
        if (file != null && (!found.containsKey(file) || Files.isRegularFile(file))) {
          found.put(file, Pem.readText(file, Pem.MAX_BYTES));
        }
      }
    } catch (PemException unreadable) {
      throw new IllegalArgumentException(unreadable.sentence(), unreadable);
    }
    return found;
  }

  private static ClientTls parse(TlsConfig files, Map<Path, String> texts) {
    try {
      SslContextBuilder builder =
          GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
              .protocols("TLSv1.3", "TLSv1.2")
              .keyStoreType(KEY_STORE)
              .trustManager(new ServerCheck(pem(files.authority(), texts).certificates()));
      Path certificate = files.certificate();
      Path keyFile = files.key();
      if (certificate == null || keyFile == null) {
        return new ClientTls(builder.build(), List.of(), texts, "");
      }
      List<X509Certificate> chain = pem(certificate, texts).certificates();
      PrivateKey key = pem(keyFile, texts).privateKey();
      if (!Pem.isKeyOf(key, chain.get(0))) {
        throw new IllegalArgumentException(
            "the key in "
                + keyFile
                + " does not match the certificate in "
                + certificate
                + Pem.adviceOnOrder(key, chain));
      }
      return new ClientTls(builder.keyManager(key, chain).build(), chain, texts, "");
    } catch (PemException invalid) {
      throw new IllegalArgumentException(invalid.sentence(), invalid);
    } catch (IOException unusable) {
      throw new IllegalArgumentException("cannot set up TLS: " + unusable.getMessage(), unusable);
    }
  }

  private static Pem pem(Path file, Map<Path, String> texts) throws PemException {
    return new Pem(file.toString(), texts.getOrDefault(file, ""));
  }
}
