package raftkv.cli.common;

import picocli.CommandLine;
import raftkv.os.BuildCommit;

/** The output of --version. */
final class Version implements CommandLine.IVersionProvider {
  @Override
  public String[] getVersion() {
    String version = Version.class.getPackage().getImplementationVersion();
    return new String[] {
      "kv-cli "
          + (version == null ? "unpackaged" : version)
          + " ("
          + BuildCommit.of(Version.class).map(commit -> "commit " + commit + ", ").orElse("")
          + "Java "
          + System.getProperty("java.runtime.version")
          + ")"
    };
  }
}
