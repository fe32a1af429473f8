package raftkv.cli.common.options;

import picocli.CommandLine;
import raftkv.os.BuildCommit;

/** The output of --version. */
public final class Version implements CommandLine.IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {text()};
  }

  public static String number() {
    String version = Version.class.getPackage().getImplementationVersion();
    return version == null ? "unpackaged" : version;
  }

  public static String text() {
    return "kv-cli "
        + number()
        + " ("
        + BuildCommit.of(Version.class).map(commit -> "commit " + commit + ", ").orElse("")
        + "Java "
        + System.getProperty("java.runtime.version")
        + ")";
  }
}
