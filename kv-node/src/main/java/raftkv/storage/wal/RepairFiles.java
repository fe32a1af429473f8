package raftkv.storage.wal;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileAccess;

/**
 * The temporary files of a log repair: entries from peers, and the segments of the new log.
 * Renaming the first of these segments commits the repair. Recovery then renames the others;
 * without that commit it deletes them.
 */
final class RepairFiles {
  private static final String PREFIX = DataDirectory.REPAIR_PREFIX;
  private static final Pattern STAGED =
      Pattern.compile(PREFIX + "([0-9]{1,18})-([0-9]{1,18})\\.staged");
  private static final Pattern FETCHED = Pattern.compile(PREFIX + "[0-9]+\\.fetched");

  private RepairFiles() {}

  static String fetched(long number) {
    return PREFIX + number + ".fetched";
  }

  /** The name of a segment of the new log that begins with segment {@code first}. */
  static String staged(long first, long number) {
    return PREFIX + first + "-" + number + ".staged";
  }

  /** Creates an empty file, in place of one that an earlier attempt has left. */
  static DiskFile create(Disk disk, String name) throws IOException {
    if (disk.exists(name)) {
      disk.delete(name);
    }
    return disk.create(name);
  }

  /** Completes a committed repair, or removes the files of an interrupted one. */
  static void settle(Disk disk) throws IOException {
    List<String> names = FileAccess.list(disk);
    Map<String, String> targets = new TreeMap<>();
    boolean committed = true;
    for (String name : names) {
      Matcher staged = STAGED.matcher(name);
      if (staged.matches()) {
        String target = Segments.name(Long.parseLong(staged.group(2)));
        targets.put(name, target);
        committed &=
            names.contains(Segments.name(Long.parseLong(staged.group(1))))
                && !names.contains(target);
      } else if (FETCHED.matcher(name).matches()) {
        disk.delete(name);
      }
    }
    if (targets.isEmpty()) {
      return;
    }
    disk.forceDirectory(); // a process that was killed may not have made the commit durable
    for (Map.Entry<String, String> file : targets.entrySet()) {
      if (committed) {
        disk.rename(file.getKey(), file.getValue());
      } else {
        disk.delete(file.getKey());
      }
    }
    disk.forceDirectory();
  }
}
