package raftkv.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.command.Invocation;
import raftkv.command.Tool;
import raftkv.errors.ExitCode;

/** The words after {@code kv-server cert}, as typed. */
@Command(
    name = "cert",
    header = "Creates a cluster's TLS certificates.%n",
    customSynopsis = {
      "  kv-server cert init --nodes 1=kv1,2=kv2,3=kv3   a CA and all nodes",
      "  kv-server cert node 4=kv4                       a node that joins later",
      "  kv-server cert client NAME                      an application",
      "  kv-server cert operator NAME                    an administrator",
      "  kv-server cert renew [DIR...]                   new keys, same names"
    })
public final class CertOptions implements Tool {
  @Parameters(hidden = true)
  List<String> words = new ArrayList<>();

  @Option(
      names = "--nodes",
      paramLabel = "LIST",
      split = ",",
      description =
          "Each node as id=host. Repeat an id for each further host name or address. localhost is"
              + " always included.")
  List<String> nodes = new ArrayList<>();

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "Cluster name to put in all certificates. Default: raftkv.")
  @Nullable String cluster;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Directory for the CA and the certificates. Default: certs.")
  Path directory = Path.of("certs");

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "Validity period in days. Default: 365.")
  int days = 365;

  @Override
  public boolean takesPaths() {
    return false;
  }

  @Override
  public ExitCode run(Invocation call) {
    return CertTool.run(this, call.out());
  }
}
