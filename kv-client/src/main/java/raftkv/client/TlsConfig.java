package raftkv.client;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The files for a cluster whose nodes use TLS, in PEM. {@code kv-server cert client NAME} makes
 * them.
 *
 * <pre>{@code
 * ClientConfig config =
 *     ClientConfig.of(List.of("node1:9001", "node2:9001", "node3:9001"))
 *         .withTls(TlsConfig.of(ca, certificate, key));
 * }</pre>
 *
 * @param authority that the nodes' certificates come from
 * @param certificate of this client; null if the nodes let clients in without one
 * @param key of that certificate; null without one
 */
public record TlsConfig(Path authority, @Nullable Path certificate, @Nullable Path key) {
  /**
   * What holds the key in memory. Java's default encrypts it for a file that nobody writes, which
   * takes longer than everything else that a short command does.
   */
  private static final String KEY_STORE = "JKS";

  /**
   * Checks that certificate and key come together.
   *
   * @throws IllegalArgumentException if one is missing; the message is made for the user
   */
  public TlsConfig {
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("a certificate and its key are needed together");
    }
  }

  /** For a client that shows a certificate. */
  public static TlsConfig of(Path authority, Path certificate, Path key) {
    return new TlsConfig(authority, certificate, key);
  }

  /** For nodes that let clients in without a certificate. */
  public static TlsConfig of(Path authority) {
    return new TlsConfig(authority, null, null);
  }

  /** Reads the files. Nodes are checked by authority and host name. */
  SslContext context() {
    SslContextBuilder builder =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .protocols("TLSv1.3", "TLSv1.2")
            .keyStoreType(KEY_STORE);
    try {
      InputStream trusted = read(authority);
      parse(authority.toString(), () -> builder.trustManager(trusted));
      if (certificate != null && key != null) {
        InputStream chain = read(certificate);
        InputStream secret = read(key);
        parse(certificate + " with " + key, () -> builder.keyManager(chain, secret));
      }
      return builder.build();
    } catch (SSLException unusable) {
      throw new IllegalArgumentException("TLS cannot be used: " + unusable.getMessage(), unusable);
    }
  }

  private static void parse(String files, Runnable parser) {
    try {
      parser.run();
    } catch (IllegalArgumentException invalid) {
      String why = String.valueOf(invalid.getMessage()).replace("Input stream", "the file");
      throw new IllegalArgumentException("cannot use " + files + ": " + why, invalid);
    }
  }

  /** Reads a PEM file without the spaces around its lines, at which Netty's parser gives up. */
  private static InputStream read(Path file) {
    if (!Files.isReadable(file)) {
      throw new IllegalArgumentException(
          file + (Files.exists(file) ? " cannot be read: permission denied" : " does not exist"));
    }
    try {
      List<String> lines = Files.readAllLines(file, StandardCharsets.ISO_8859_1);
      String text = String.join("\n", lines.stream().map(String::strip).toList());
      return new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
    } catch (IOException failed) {
      throw new IllegalArgumentException(file + " cannot be read: " + failed.getMessage(), failed);
    }
  }
}
