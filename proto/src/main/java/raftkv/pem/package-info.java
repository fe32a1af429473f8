/** Reads keys and certificates from PEM files, for the server and the client. Does not know TLS. */
@NullMarked
package raftkv.pem;

import org.jspecify.annotations.NullMarked;
