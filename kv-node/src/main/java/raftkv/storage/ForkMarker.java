package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.storage.io.IoCause;

/**
 * The file that keeps a node stopped after it has found a fork (safety rule 5.12). A supervisor may
 * restart the node when the evidence is gone, because the others have compacted their logs. Only
 * the file's existence counts; its text is for people. All methods block.
 */
public final class ForkMarker {
  /** The file's name in the data directory. */
  public static final String NAME = "forked";

  private ForkMarker() {}

  /**
   * Creates the marker. The name is durable before the text is written, for which a full disk may
   * have no space.
   *
   * @param warnings takes a line if that fails; the node ends in any case
   */
  public static void write(Disk disk, String sentence, Consumer<String> warnings) {
    try (DiskFile file = disk.create(NAME)) {
      disk.forceDirectory();
      byte[] text = (sentence + "\n").getBytes(StandardCharsets.UTF_8);
      file.write(new ByteBuffer[] {ByteBuffer.wrap(text)}, 0);
      file.force();
    } catch (IOException cause) {
      warnings.accept(
          disk.describe(NAME)
              + (" cannot be written: " + IoCause.of(cause) + "; do not restart this node"));
    }
  }

  /**
   * Whether a directory has the marker.
   *
   * @throws StorageFailure if that cannot be determined
   */
  public static boolean exists(Disk disk) {
    try {
      return disk.exists(NAME);
    } catch (IOException cause) {
      throw DataDirectory.unusable(disk, NAME, cause);
    }
  }

  /**
   * Refuses to start a node in a directory that has the marker.
   *
   * @throws StorageFailure with {@link ExitCode#FORKED}
   */
  public static void refuseStart(Disk disk) {
    if (exists(disk)) {
      throw StorageFailure.forked("an earlier run has recorded that in " + disk.describe(NAME));
    }
  }
}
