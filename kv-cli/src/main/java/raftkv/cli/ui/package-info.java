/**
 * The key browser: a web server on the loopback address that renders pages from the CLI's client
 * (ADR 85). Every page has a bound on what it reads and shows, whatever the cluster holds.
 */
@NullMarked
package raftkv.cli.ui;

import org.jspecify.annotations.NullMarked;
