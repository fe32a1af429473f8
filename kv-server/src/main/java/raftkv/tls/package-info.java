/**
 * Certificates and the cluster secret. {@code kv-server cert} makes certificates; a node reads its
 * own, which may also come from an external CA.
 *
 * <pre>
 *   CertTool ──► CertificateAuthority ──► keytool      makes keys and certificates
 *       └──────► PemFiles                              writes and reads them
 *                   ▲
 *   TlsFiles ───────┘  ──► NodeCertificate             what a node shows, and whom it believes
 *   CallerRules                                        what a caller's certificate allows
 * </pre>
 *
 * <p>The form of an identity is in {@link raftkv.identity.Identity}. This package knows neither
 * gRPC nor the node.
 */
@NullMarked
package raftkv.tls;

import org.jspecify.annotations.NullMarked;
