/**
 * What the commands of {@code kv-server} share: the parser, the help, the usage error, and what a
 * running tool is given. It knows none of the commands, so a node's start loads no tool.
 */
@NullMarked
package raftkv.command;

import org.jspecify.annotations.NullMarked;
