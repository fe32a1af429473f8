/**
 * What a node tells monitoring over HTTP: {@code /metrics}, {@code /livez}, {@code /readyz}, {@code
 * /version}. Its own port is off by default; the ports of the API serve some pages too. A web page
 * that somebody has open must not be able to use it, so {@link raftkv.monitoring.HttpPort} only
 * takes requests that read, for the names of this machine. Only {@code server} uses this package.
 */
@NullMarked
package raftkv.monitoring;

import org.jspecify.annotations.NullMarked;
