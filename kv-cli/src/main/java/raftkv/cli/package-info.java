/**
 * The command line on top of kv-client. Each call is a process, so it has to start fast: {@link
 * raftkv.cli.Main} configures Netty before its first class is loaded, and only the named command is
 * built.
 *
 * <pre>
 *   Main --&gt; Cli --&gt; picocli --&gt; PutCommand, GetCommand, ...   one class per command
 *                                   |
 *                                   |-- RootCommand      options, before or after the command
 *                                   |-- ResultPrinter    one result: text, JSON or raw
 *                                   '-- FailureReporter  what, why, what now; and the exit code
 * </pre>
 *
 * <p>These three are below {@code common}. No subpackage depends on this package.
 */
@NullMarked
package raftkv.cli;

import org.jspecify.annotations.NullMarked;
