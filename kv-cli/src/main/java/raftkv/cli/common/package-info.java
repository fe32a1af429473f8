/**
 * What commands share. This package says how a command ends: its exit code and its errors. Each
 * subpackage has one job, and uses only those below it. None of them knows a command.
 *
 * <pre>
 *   advice    explains a failure, and what the user can do
 *   options   the shared options, and the client and the printer that they configure
 *   cluster   requests that several commands make
 *   output    the terminal, and results as text, JSON or raw
 *   input     stdin and files
 * </pre>
 */
@NullMarked
package raftkv.cli.common;

import org.jspecify.annotations.NullMarked;
