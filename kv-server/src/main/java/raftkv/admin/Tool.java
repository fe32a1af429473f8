package raftkv.admin;

import java.io.IOException;
import raftkv.errors.ExitCode;

/** A tool that inspects files. Only reads. */
interface Tool {
  /**
   * Inspects the files and prints what it finds.
   *
   * @return the exit code; {@link ExitCode#CLEAN} if there was no fault
   * @throws IOException if the file or directory cannot be read
   * @throws WrongFile if it is not a file or directory of a node
   */
  ExitCode run(Printer printer, Progress progress) throws IOException, WrongFile;

  /** The path does not name what the tool inspects. */
  final class WrongFile extends Exception {
    private static final long serialVersionUID = 1L;

    WrongFile(String sentence) {
      super(sentence);
    }
  }
}
