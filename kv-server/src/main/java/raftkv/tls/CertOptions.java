package raftkv.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The words after {@code kv-server cert}, as typed. */
@Command(
    name = "kv-server cert",
    sortOptions = false,
    usageHelpWidth = 90,
    header = "Makes the certificates of a cluster with TLS.%n",
    synopsisHeading = "",
    customSynopsis = {
      "  kv-server cert init --nodes 1=kv1,2=kv2,3=kv3    authority, and all nodes",
      "  kv-server cert node 4=kv4                        a node that joins later",
      "  kv-server cert client NAME                       a program that reads and writes",
      "  kv-server cert operator NAME                     somebody who runs the cluster",
      "  kv-server cert renew [FOLDER...]                 new keys and certificates, same names",
      ""
    })
final class CertOptions {
  @Parameters(hidden = true)
  List<String> words = new ArrayList<>();

  @Option(
      names = "--nodes",
      paramLabel = "LIST",
      split = ",",
      description =
          "Each node as id=host. A node with several names or addresses is in the list for each."
              + " localhost always works.")
  List<String> nodes = new ArrayList<>();

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "Name of the cluster in all its certificates. Default: raftkv.")
  @Nullable String cluster;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Where the folders of authority and certificates are. Default: certs.")
  Path directory = Path.of("certs");

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "How long the certificates are valid. Default: 365.")
  int days = 365;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this and exit.")
  boolean help;
}
