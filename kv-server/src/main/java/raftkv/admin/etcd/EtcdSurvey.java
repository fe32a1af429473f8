package raftkv.admin.etcd;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an import of a snapshot would find.
 *
 * @param data null if a blocker has kept the keys from being read
 * @param blockers why the import would fail, whatever its heap
 * @param warnings what it would drop
 */
public record EtcdSurvey(
    List<EtcdMember> members,
    boolean hasAuthentication,
    @Nullable Data data,
    List<String> blockers,
    List<String> warnings) {

  /**
   * The size of the imported state.
   *
   * @param liveBytes of all keys and values
   * @param indexBytes of the heap that keys, small values, leases and users take
   * @param storedBytes of the values that are kept on disk
   */
  public record Data(long keys, long liveBytes, long indexBytes, long storedBytes) {}
}
