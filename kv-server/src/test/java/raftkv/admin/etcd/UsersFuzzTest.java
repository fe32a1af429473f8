package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import raftkv.errors.StorageFailure;
import raftkv.fuzz.Fuzzer;
import raftkv.state.auth.AuthState;
import raftkv.state.model.Permission;
import raftkv.state.model.Rejection;

/** Damage to the records of users and roles, in a snapshot without a checksum. */
class UsersFuzzTest {

  private static final int WINDOW_BYTES = 8;

  private final Fuzzer fuzzer =
      new Fuzzer(List.of("\0", "\1", "\10", "\22", "\32", "\177", "\377"));

  @Test
  void importIsRejectedOrGivesValidUsers() throws IOException {
    byte[] saved = SnapshotFiles.saved("auth");
    byte[] intact = Arrays.copyOf(saved, saved.length - SnapshotFiles.DIGEST_BYTES);
    List<Integer> places = placesNearUsers(intact);

    Set<String> outcomes =
        fuzzer.run(
            2_000,
            () -> {
              byte[] file = intact.clone();
              int at = fuzzer.any(places);
              byte[] damaged = fuzzer.mutate(Arrays.copyOfRange(file, at, at + WINDOW_BYTES));
              System.arraycopy(damaged, 0, file, at, Math.min(damaged.length, WINDOW_BYTES));
              return outcomeOf(file);
            });

    assertThat(outcomes).contains("imported", "DAMAGED", "USAGE");
  }

  /** The small buckets are stored inline, next to their names. */
  private static List<Integer> placesNearUsers(byte[] file) {
    String text = new String(file, ISO_8859_1);
    return Pattern.compile("(?s)authEnabled.{0,800}?authUsers.{0,400}")
        .matcher(text)
        .results()
        .flatMap(found -> IntStream.range(found.start(), found.end()).boxed())
        .toList();
  }

  private static String outcomeOf(byte[] file) throws IOException, Rejection {
    AuthState auth;
    try {
      auth = SnapshotFiles.read(file).auth();
    } catch (StorageFailure rejected) {
      return rejected.exitCode().name();
    }
    if (auth.isEnabled()) {
      auth.requireRootUser();
    }
    auth.roles().forEach(role -> assertThat(role.permissions()).allMatch(Permission::isValid));
    return "imported";
  }
}
