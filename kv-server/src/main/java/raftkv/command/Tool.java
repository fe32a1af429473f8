package raftkv.command;

import java.io.IOException;
import java.util.List;
import raftkv.errors.ExitCode;

/**
 * A subcommand of {@code kv-server}. Its picocli annotations declare its name, help and options.
 */
public interface Tool {
  /**
   * Runs the tool, whose options have been parsed into its fields.
   *
   * @throws UsageException if they are invalid
   * @throws raftkv.errors.StorageFailure with the exit code of any other failure
   */
  ExitCode run(Invocation call) throws IOException;

  /**
   * Whether its argument may begin with a dash, and an option's value with two. Such a tool finds
   * unknown options among its arguments, with {@link CommandTree#onePath}.
   */
  default boolean takesPaths() {
    return true;
  }

  /** The sections of its help; none if it has few options. */
  default List<CommandTree.Group> groups() {
    return List.of();
  }
}
