package raftkv.os;

import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.util.Optional;
import java.util.jar.Attributes;

/** The commit from which a program was built, which the build writes into its jar's manifest. */
public final class BuildCommit {
  private BuildCommit() {}

  /**
   * Returns the abbreviated hash, with {@code -dirty} if the tree had uncommitted changes. Empty if
   * the program was built without git, or does not run from its jar.
   *
   * @param program a top-level class in that jar
   */
  public static Optional<String> of(Class<?> program) {
    URL file = program.getResource(program.getSimpleName() + ".class");
    try {
      Attributes manifest =
          file != null && file.openConnection() instanceof JarURLConnection jar
              ? jar.getMainAttributes()
              : null;
      return Optional.ofNullable(manifest).map(attributes -> attributes.getValue("Build-Commit"));
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }
}
