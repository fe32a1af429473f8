package raftkv.cli.status;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FileError;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.os.OperatingSystem;
import raftkv.proto.kv.v1.DiagnoseResponse;
import raftkv.proto.kv.v1.StatusResponse;

/** Collects what an engineer needs after an incident. */
@Command(
    name = "diagnose",
    description = "Save all nodes' status, metrics and logs in a zip file.",
    footer = {
      "",
      "No key, value or secret is in it. Members that are missing from it are named.",
      "Exit codes: 0 all endpoints answered; 3 some did not. Default of --timeout: 10s.",
    })
public final class DiagnoseCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  @ParentCommand private @Nullable RootCommand root;

  @Parameters(paramLabel = "FILE", description = "The zip file to write; it must not exist.")
  private @Nullable Path file;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    Path target = Objects.requireNonNull(file);
    ClusterCalls cluster = shared.everyNode();
    Duration timeout = shared.timeoutOr(DEFAULT_TIMEOUT);
    List<CompletableFuture<Map<String, String>>> nodes = new ArrayList<>();
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      nodes.add(texts(cluster, i, timeout));
    }
    List<String> missing = missingMembers(cluster, timeout);
    int silent = 0;
    var ownerOnly = OperatingSystem.privateFile();
    try (ZipOutputStream zip =
        new ZipOutputStream(Files.newOutputStream(Files.createFile(target, ownerOnly)))) {
      for (int i = 0; i < nodes.size(); i++) {
        String endpoint = cluster.endpoints().get(i);
        Map<String, String> texts;
        try {
          texts = Futures.on(nodes.get(i));
        } catch (KvException failure) {
          silent++;
          texts = Map.of("no-answer.txt", failure.getMessage() + "\n");
          new FailureReporter(shared).reportOnStderr("diagnose " + endpoint, failure);
        }
        write(zip, endpoint.replace(':', '_'), texts);
      }
      if (!missing.isEmpty()) {
        write(zip, "cluster", Map.of("missing-nodes.txt", String.join("\n", missing) + "\n"));
      }
    } catch (FileAlreadyExistsException e) {
      throw new UsageError(target + " exists already");
    } catch (IOException e) {
      throw new UsageError("the zip file cannot be written: " + FileError.describe(e));
    }
    print(shared, target, missing);
    return silent == 0 ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  /** A caller that may not ask is told so for each endpoint. */
  private static List<String> missingMembers(ClusterCalls cluster, Duration timeout) {
    try {
      return ClusterView.ask(cluster, timeout).missingMembers(cluster, timeout);
    } catch (KvException denied) {
      return List.of();
    }
  }

  private static void print(RootCommand shared, Path target, List<String> missing) {
    if (!missing.isEmpty()) {
      shared.note(
          "the file lacks "
              + String.join(", ", missing)
              + "; use --discover, or run diagnose for each node that is reachable");
    }
    shared.printer().print("wrote " + target, new Json().with("file", target.toString()));
  }

  private static CompletableFuture<Map<String, String>> texts(
      ClusterCalls cluster, int endpoint, Duration timeout) {
    CompletableFuture<StatusResponse> status = cluster.status(endpoint, timeout);
    CompletableFuture<DiagnoseResponse> others = cluster.diagnose(endpoint, timeout);
    return status.thenCombine(
        others,
        (seen, diagnosed) -> {
          Map<String, String> all = new TreeMap<>(diagnosed.getTextsMap());
          all.put("status.txt", seen.toString());
          return all;
        });
  }

  private static void write(ZipOutputStream zip, String folder, Map<String, String> texts)
      throws IOException {
    for (Map.Entry<String, String> text : texts.entrySet()) {
      // The name is another program's: only the last part of a path counts.
      String name = text.getKey().replaceAll(".*[/\\\\]", "");
      zip.putNextEntry(new ZipEntry(folder + "/" + name));
      zip.write(text.getValue().getBytes(StandardCharsets.UTF_8));
      zip.closeEntry();
    }
  }
}
