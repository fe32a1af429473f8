/** Reads PEM files and verifies certificate chains, for the server and the client. */
@NullMarked
package raftkv.pem;

import org.jspecify.annotations.NullMarked;
