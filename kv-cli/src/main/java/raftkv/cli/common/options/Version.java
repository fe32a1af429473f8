package raftkv.cli.common.options;

import picocli.CommandLine;
import raftkv.os.BuildCommit;

/** The output of --version. */
public final class Version implements CommandLine.IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {text()};
  }

  public static String text() {
    String version = Version.class.getPackage().getImplementationVersion();
    return "kv-cli "
        + (version == null ? "unpackaged" : version)
        + " ("
        + BuildCommit.of(Version.class).map(commit -> "commit " + commit + ", ").orElse("")
        + "Java "
        + System.getProperty("java.runtime.version")
        + ")";
  }
}
