package raftkv.client;

/** Why a connection failed during the TLS handshake; see {@link KvException#tlsProblem}. */
public enum TlsProblem {
  /** The client uses TLS, but the node does not. */
  SERVER_USES_PLAINTEXT,
  /** The node uses TLS, but the client does not. */
  SERVER_REQUIRES_TLS,
  /** The node's certificate was not issued by a CA that the client trusts. */
  UNKNOWN_CA,
  /** The node's certificate does not cover the host name of the endpoint. */
  WRONG_HOST_NAME,
  /** The certificate of the node or of one of its CAs has expired, or is not valid yet. */
  SERVER_CERTIFICATE_EXPIRED,
  /** The node requires a client certificate, and none is configured. */
  CLIENT_CERTIFICATE_MISSING,
  /** The client's certificate has expired, or is not valid yet. */
  CLIENT_CERTIFICATE_EXPIRED,
  /** The node does not accept the client's certificate, usually because of its issuer. */
  CLIENT_CERTIFICATE_REJECTED,
  /** Any other failure; the message has the details. */
  OTHER
}
