package raftkv.api.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.monitoring.health.BackupCopies;
import raftkv.monitoring.health.BackupCopies.Copy;
import raftkv.monitoring.health.BackupStatus;
import raftkv.proto.kv.v1.StatusResponse;

/** How members tell each other about off-site copies. */
class HealthMessagesTest {
  private static final BackupStatus TWO_COPIES =
      new BackupStatus(
          0,
          BackupStatus.NONE.maxAge(),
          new BackupStatus.Archive(9, 500, 490),
          new BackupCopies(List.of(new Copy(-1, 8, 480, 500), new Copy(2, 5, 300, 499))));

  private static BackupStatus received(raftkv.proto.kv.v1.BackupStatus message) {
    return HealthMessages.backups(StatusResponse.newBuilder().setBackups(message).build());
  }

  @Test
  void everyCopyIsPassedOn() {
    assertThat(received(HealthMessages.message(TWO_COPIES))).isEqualTo(TWO_COPIES);
  }

  @Test
  void clientsAreShownTheCopyThatIsFurthestBehind() {
    var message = HealthMessages.message(TWO_COPIES);

    assertThat(message.getCopyIndex()).isEqualTo(5);
    assertThat(message.getCopyCompleteMs()).isEqualTo(300);
  }
}
