package raftkv.e2e.docs;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import raftkv.e2e.cluster.Installation;

/** The texts in the source tree: code, scripts, planted bugs and pages, without generated files. */
final class SourceTree {
  static final Path SAFETY_RULES = Path.of("docs/internals/safety.md");

  private static final Path DECISIONS = Path.of("docs/internals/adr");
  private static final Pattern RULE_HEADING = Pattern.compile("(?m)^### (\\d+\\.\\d+) \\S");
  private static final Pattern DECISION_NAME = Pattern.compile("^(\\d{4})-");

  private final Path home = Installation.home();
  private final Map<Path, String> texts = new TreeMap<>();

  private SourceTree() {}

  /** Reads the source tree without the output of builds. */
  static SourceTree read() throws IOException {
    SourceTree tree = new SourceTree();
    Files.walkFileTree(
        tree.home,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes any) {
            return isMade(directory) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes any) throws IOException {
            if (isWritten(file)) {
              tree.texts.put(tree.home.relativize(file), Files.readString(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return tree;
  }

  private static boolean isMade(Path directory) {
    return directory.endsWith("target") || directory.endsWith("data") || directory.endsWith(".git");
  }

  private static boolean isWritten(Path file) throws IOException {
    String name = file.toString().replace(File.separatorChar, '/');
    String ending = name.substring(Math.max(name.lastIndexOf('.'), name.lastIndexOf('/')));
    return switch (ending) {
      case ".java", ".proto", ".sh", ".bug", ".md" -> true;
      case ".txt" -> name.contains("/scripts/");
      default -> ending.startsWith("/") && isScript(file);
    };
  }

  private static boolean isScript(Path file) throws IOException {
    try (InputStream begin = Files.newInputStream(file)) {
      return new String(begin.readNBytes(2), StandardCharsets.ISO_8859_1).equals("#!");
    }
  }

  /** All texts by the path of their file, relative to the root. */
  Map<Path, String> texts() {
    return texts;
  }

  String text(Path file) {
    String text = texts.get(file);
    if (text == null) {
      throw new IllegalArgumentException("there is no " + file);
    }
    return text;
  }

  boolean has(Path name) {
    return Files.exists(home.resolve(name));
  }

  /** Returns the numbers of the safety rules, taken from the headings of their page. */
  Set<String> rules() {
    return RULE_HEADING
        .matcher(text(SAFETY_RULES))
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toSet());
  }

  /** Returns the numbers of the decisions, taken from the file names of their pages. */
  Set<Integer> decisions() throws IOException {
    try (Stream<Path> pages = Files.list(home.resolve(DECISIONS))) {
      return pages
          .flatMap(page -> DECISION_NAME.matcher(page.getFileName().toString()).results())
          .map((MatchResult found) -> Integer.valueOf(found.group(1)))
          .collect(Collectors.toSet());
    }
  }
}
