package raftkv.simulation.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import raftkv.simulation.Scenario;

/**
 * A planted bug: a mistake that a developer could make, read from a file like this one:
 *
 * <pre>
 * breaks: safety
 * rule: safety rule 1.1
 * checker: promises
 * Votes are asked for before they are durable.
 * file: raft/src/main/java/raftkv/raft/Candidate.java
 * &lt;&lt;&lt;&lt;
 * text that occurs exactly once in the file
 * ====
 * its replacement
 * &gt;&gt;&gt;&gt;
 * </pre>
 *
 * @param name the file's name without its extension
 * @param breaks whether the bug breaks safety or only liveness
 * @param rule the broken safety rule, or the section of the paper or the thesis
 * @param checkers the checkers that may detect it first, or empty if any may
 * @param scenario {@code members: true} adds membership changes, {@code users: true} adds users,
 *     and {@code recovery: true} plays recovery episodes
 * @param words describes the mistake
 * @param test {@code Class#method} of the test that catches a bug which is too rare for the
 *     simulator, or empty
 */
record Bug(
    String name,
    Breaks breaks,
    String rule,
    List<String> checkers,
    Scenario scenario,
    String words,
    String test,
    List<Change> changes) {
  private static final String ENDING = ".bug";

  /** The kind of property that a bug breaks. */
  enum Breaks {
    SAFETY,
    LIVENESS
  }

  /** A replacement in one source file. */
  record Change(Path file, String before, String after) {
    String applyTo(String source, String bug) {
      int at = source.indexOf(before);
      if (at < 0 || source.indexOf(before, at + 1) >= 0) {
        throw new IllegalArgumentException(
            bug + ": must occur exactly once in " + file + ": " + before.strip());
      }
      return source.substring(0, at) + after + source.substring(at + before.length());
    }
  }

  boolean isRare() {
    return !test.isEmpty();
  }

  /** Reads all bugs in a directory, sorted by name. */
  static List<Bug> readAll(Path directory) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.list(directory)) {
      files = all.filter(file -> file.toString().endsWith(ENDING)).sorted().toList();
    }
    List<Bug> bugs = new ArrayList<>();
    for (Path file : files) {
      bugs.add(read(file));
    }
    return bugs;
  }

  private static Bug read(Path file) throws IOException {
    String name = file.getFileName().toString();
    BugParser text = new BugParser(name, Files.readAllLines(file));
    return text.parse(name.substring(0, name.length() - ENDING.length()));
  }
}
