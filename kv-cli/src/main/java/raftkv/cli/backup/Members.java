package raftkv.cli.backup;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.BackupReports;
import raftkv.client.ClusterCalls;
import raftkv.client.LogStream;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.TimeMarksResponse;

/** The calls that the archiver makes. They behave like those of {@link ClusterCalls}. */
public interface Members {
  /** One member's log; see {@link LogStream}. */
  interface Log extends AutoCloseable {
    @Nullable FollowLogResponse next(Duration timeout) throws InterruptedException;

    @Override
    void close();
  }

  List<String> endpoints();

  Log followLog(int endpoint, long afterIndex);

  /** Fetches a base, which does not count as the cluster's last backup. */
  CompletableFuture<BackupResponse> base(
      int endpoint, Duration timeout, Consumer<BackupResponse> messages);

  CompletableFuture<?> report(int endpoint, ReportBackupRequest report);

  /** A member's Unix time. */
  CompletableFuture<Long> wallMillis(int endpoint);

  /** The members of a real cluster. */
  record Remote(ClusterCalls cluster) implements Members {
    @Override
    public List<String> endpoints() {
      return cluster.endpoints();
    }

    @Override
    public Log followLog(int endpoint, long afterIndex) {
      LogStream stream = cluster.followLog(endpoint, afterIndex);
      return new Log() {
        @Override
        public @Nullable FollowLogResponse next(Duration timeout) throws InterruptedException {
          return stream.next(timeout);
        }

        @Override
        public void close() {
          stream.close();
        }
      };
    }

    @Override
    public CompletableFuture<BackupResponse> base(
        int endpoint, Duration timeout, Consumer<BackupResponse> messages) {
      BackupRequest request = BackupRequest.newBuilder().setClientReports(true).build();
      return cluster.backup(endpoint, request, timeout, messages);
    }

    @Override
    public CompletableFuture<?> report(int endpoint, ReportBackupRequest report) {
      return cluster.reportBackup(endpoint, report, BackupReports.TIMEOUT);
    }

    @Override
    public CompletableFuture<Long> wallMillis(int endpoint) {
      return cluster
          .timeMarks(endpoint, Long.MAX_VALUE, BackupReports.TIMEOUT)
          .thenApply(TimeMarksResponse::getNowMs);
    }
  }
}
