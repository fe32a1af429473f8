/** What all packages of commands use: exit codes, tables, JSON and waiting. Knows no command. */
@NullMarked
package raftkv.cli.common;

import org.jspecify.annotations.NullMarked;
