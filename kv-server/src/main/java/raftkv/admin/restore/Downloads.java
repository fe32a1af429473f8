package raftkv.admin.restore;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.Base;
import raftkv.archive.FileName;
import raftkv.archive.Mark;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.Holdings;
import raftkv.bucket.ObjectStore;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.command.UsageException;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;

/**
 * Lets one run of a tool read an {@code s3://} URL like a path. The objects that it reads are
 * downloaded into a scratch directory with the bucket's layout, which is deleted at the end.
 * Messages name the objects, through {@link Progress#nameOf}.
 *
 * <p>A failure of the bucket ends the tool. It is never taken for a missing or damaged file,
 * because an older state would then be offered. Only an object that the result does not depend on
 * may be unreadable, with a warning.
 */
public final class Downloads implements AutoCloseable {
  private final Invocation call;
  private @Nullable Copy copy;

  /** A local file or directory, and how to read it if it is an archive. */
  public record Input(Path path, ArchiveOptions options) {}

  public Downloads(Invocation call) {
    this.call = call;
  }

  /**
   * Resolves a tool's argument. For a URL, that is one cluster's archive, or else its newest single
   * backup.
   */
  Input resolve(String word, ArchiveOptions options, Path defaultScratch) {
    return resolve(word, options, defaultScratch, opened -> {});
  }

  /** The same, with a check of the bucket that precedes all downloads. */
  Input resolve(String word, ArchiveOptions options, Path defaultScratch, Consumer<Copy> check) {
    if (!BucketUrl.isUrl(word)) {
      return new Input(Path.of(word), options);
    }
    Copy opened = open(word, options.scratchOr(defaultScratch));
    String id = opened.choose(options.cluster());
    check.accept(opened);
    Input input = opened.input(id, options, options.pointOption());
    if (input.options().remote() != null && options.until() == null) {
      opened.refuseOutdatedArchive(id);
    }
    return input;
  }

  /**
   * The same for each cluster at the URL, unless one is named. The highest indexes come last. An
   * earlier cluster is skipped if its backups have expired.
   *
   * @param needsOne whether several clusters are an error
   * @param archiveOption an option that was given, and needs an archive; else null
   */
  public List<Input> resolveAll(
      String word, ArchiveOptions options, boolean needsOne, @Nullable String archiveOption) {
    if (!BucketUrl.isUrl(word)) {
      return List.of(new Input(Path.of(word), options));
    }
    Copy opened = open(word, Objects.requireNonNull(options.scratch()));
    if (needsOne
        || opened.named != null
        || options.cluster() != null
        || opened.clusterIds.size() == 1) {
      return List.of(opened.input(opened.choose(options.cluster()), options, archiveOption));
    }
    List<String> ids = opened.byIndex();
    List<Input> inputs = new ArrayList<>();
    for (String id : ids) {
      if (id.equals(ids.get(ids.size() - 1)) || opened.hasBackup(id)) {
        inputs.add(opened.input(id, options, null));
      } else {
        call.note("warning: skipping " + opened.root.child(id) + ", which has no base or backup");
      }
    }
    return inputs;
  }

  /** The bucket that was resolved; null for a path. */
  @Nullable Copy copy() {
    return copy;
  }

  private Copy open(String word, Path scratch) {
    Progress progress = call.progress();
    BucketUrl url;
    ObjectStore store;
    try {
      url = BucketUrl.parse(word);
      store = call.surroundings().stores().open();
    } catch (IllegalArgumentException | IOException invalid) {
      throw new UsageException(String.valueOf(invalid.getMessage()));
    }
    store.reportRetries(progress::note);
    Copy opened = new Copy(store, url, scratch, progress);
    copy = opened;
    progress.nameFilesBy(opened::nameOf);
    call.atExit().accept(this::close);
    return opened;
  }

  @Override
  public void close() {
    Copy from = copy;
    if (from != null) {
      QuietCleanup.close(() -> Replacement.deleteTree(from.directory));
    }
  }

  private static StorageFailure unavailable(IOException failed) {
    return new StorageFailure(ExitCode.UNAVAILABLE, describe(failed), failed);
  }

  /** A store's failure is a whole sentence. */
  static String describe(IOException failed) {
    return failed.getClass() == IOException.class ? Causes.message(failed) : IoCause.of(failed);
  }

  /** What {@code --copy-to} has written under one prefix. */
  static final class Copy {
    final ObjectStore store;
    final BucketUrl root;
    private final Progress progress;
    private final Path directory;
    private final List<String> clusterIds;

    /** The objects that were done without, so that each is tried and reported once. */
    private final Set<BucketUrl> skipped = new HashSet<>();

    /** The cluster, and the single backup, that the URL names; else null. */
    private final @Nullable String named;

    private final @Nullable String backup;

    private Copy(ObjectStore store, BucketUrl url, Path scratch, Progress progress) {
      this.store = store;
      this.progress = progress;
      this.backup = FileName.isDatedBackup(url.name()) ? url.name() : null;
      BucketUrl folder = backup == null ? url : url.parent();
      List<String> children = clustersAt(folder);
      this.named = children.isEmpty() && FileName.isClusterId(folder.name()) ? folder.name() : null;
      this.root = named == null ? folder : folder.parent();
      this.clusterIds = named == null ? children : clustersAt(root);
      if (clusterIds.isEmpty()) {
        throw new StorageFailure(
            ExitCode.UNAVAILABLE, url + " has no copy from 'kv-cli backup --copy-to'");
      }
      try {
        // With a dot, restore does not take it for data.
        this.directory = Files.createTempDirectory(scratch.toAbsolutePath(), ".kv-server-");
      } catch (IOException failed) {
        throw new StorageFailure(
            ExitCode.UNAVAILABLE,
            ("cannot download into " + scratch + ": " + IoCause.of(failed))
                + ("; choose another directory with " + ArchiveOptions.SCRATCH));
      }
    }

    /**
     * Stops at the first base or segment, so that a cluster's own directory is not listed whole.
     */
    private List<String> clustersAt(BucketUrl folder) {
      List<String> ids = new ArrayList<>();
      list(
          folder,
          "",
          item -> {
            String name = item.name().replaceFirst("/$", "");
            if (FileName.isClusterId(name)) {
              ids.add(name);
            }
            return !item.name().startsWith("log-");
          });
      return ids;
    }

    private void list(BucketUrl folder, String prefix, ObjectStore.Visitor visitor) {
      try {
        store.list(folder, prefix, "", visitor);
      } catch (IOException failed) {
        throw unavailable(failed);
      }
    }

    private String choose(@Nullable String option) {
      String id = option != null ? option : named;
      if (id == null ? clusterIds.size() == 1 : clusterIds.contains(id)) {
        return id == null ? clusterIds.get(0) : id;
      }
      StringBuilder text = new StringBuilder(root.toString());
      text.append(id == null ? " has the copies of several clusters" : " has no cluster " + id);
      text.append(ArchiveReader.CHOOSE);
      for (String each : byIndex()) {
        text.append("\n  " + root.child(each) + "  " + summary(each));
      }
      throw new StorageFailure(ExitCode.USAGE, text.toString());
    }

    private String summary(String id) {
      Cluster cluster = new Cluster(id);
      String name = cluster.newestBackup();
      String single = "newest single backup at " + FileName.timeOfBackup(name);
      if (cluster.highestIndex() == 0) {
        return name.isEmpty() ? "has no backup yet" : single;
      }
      try {
        return ArchiveReader.summary(Archive.survey(cluster.path(), cluster, Set.of()))
            + (name.isEmpty() ? "" : "; " + single);
      } catch (StorageFailure unreadable) {
        return String.valueOf(unreadable.getMessage());
      } catch (IOException failed) {
        throw unavailable(failed);
      }
    }

    private List<String> byIndex() {
      Map<String, Long> highest = new HashMap<>();
      clusterIds.forEach(id -> highest.put(id, new Cluster(id).highestIndex()));
      return clusterIds.stream()
          .sorted(Comparator.comparingLong(id -> highest.getOrDefault(id, 0L)))
          .toList();
    }

    /** The highest index in the archives of the other clusters; 0 if there is none. */
    long highestIndexExcept(String clusterId) {
      return clusterIds.stream()
          .filter(id -> !id.equals(clusterId))
          .mapToLong(id -> new Cluster(id).highestIndex())
          .reduce(0, Math::max);
    }

    private boolean hasBackup(String id) {
      Cluster cluster = new Cluster(id);
      return cluster.hasBase() || !cluster.newestBackup().isEmpty();
    }

    private Input input(String id, ArchiveOptions options, @Nullable String archiveOption) {
      Cluster cluster = new Cluster(id);
      Path path = cluster.path();
      if (backup == null && cluster.hasBase()) {
        return new Input(path, options.from(cluster));
      }
      String name = backup != null ? backup : cluster.newestBackup();
      if (archiveOption != null && !name.isEmpty()) {
        throw ArchiveOptions.needsArchive(archiveOption, root.child(id).child(name));
      }
      if (name.isEmpty() || !cluster.downloadBackup(name)) {
        throw new StorageFailure(
            ExitCode.UNAVAILABLE,
            root.child(id) + (name.isEmpty() ? " has no backup yet" : " has no " + name));
      }
      return new Input(path.resolve(name), options.from(null));
    }

    /**
     * An archive stays in the bucket when single backups replace its archiver. A later time proves
     * nothing on an idle cluster, so the indexes decide. A later backup with a lower index means
     * that the cluster was rolled back. A base has no time mark, so its upload gives its time.
     */
    private void refuseOutdatedArchive(String id) {
      Cluster cluster = new Cluster(id);
      String name = cluster.newestBackup();
      if (name.isEmpty() || !isLater(name, cluster.lastTime())) {
        return;
      }
      long end = cluster.highestIndex();
      long index = cluster.indexOfBackup(name);
      if (index > end || (index != 0 && index < end && isLater(name, cluster.timeOfBase()))) {
        throw new StorageFailure(
            ExitCode.USAGE,
            ("a single backup is newer than the archive: name " + root.child(id).child(name))
                + (", or choose the archive with " + ArchiveOptions.UNTIL + " " + end));
      }
    }

    private static boolean isLater(String backup, Instant time) {
      return backup.compareTo(FileName.datedBackup(time)) > 0;
    }

    /** The URL of a download, and the path of any other file. */
    private String nameOf(Path path) {
      if (!path.startsWith(directory)) {
        return path.toString();
      }
      return root + "/" + directory.relativize(path).toString().replace(File.separatorChar, '/');
    }

    /** One cluster's objects. */
    private final class Cluster implements Archive.Remote {
      private final String id;

      Cluster(String id) {
        this.id = id;
      }

      @Override
      public String clusterId() {
        return id;
      }

      @Override
      public String nameOf(Path path) {
        return Copy.this.nameOf(path);
      }

      Path path() {
        try {
          return Files.createDirectories(directory.resolve(id));
        } catch (IOException failed) {
          throw unavailable(failed);
        }
      }

      boolean hasBase() {
        List<String> names = new ArrayList<>();
        Copy.this.list(root.child(id), "base-", item -> !names.add(item.name()));
        return !names.isEmpty();
      }

      long highestIndex() {
        return list(Set.of()).keySet().stream().mapToLong(FileName::lastIndex).reduce(0, Math::max);
      }

      /** The time of the archive's last write; 1970 if that is unknown. */
      Instant lastTime() {
        try {
          Mark last = Archive.survey(path(), this, Set.of()).lastMark();
          return Instant.ofEpochMilli(last == null ? 0 : last.timeMillis());
        } catch (IOException damaged) {
          // The tool reports it, if it needs that file.
          return Instant.EPOCH;
        }
      }

      /** When the archive's last object was uploaded, if that is a base; else 1970. */
      Instant timeOfBase() {
        FileName base = FileName.ofBase(highestIndex());
        if (!list(Set.of()).containsKey(base)) {
          return Instant.EPOCH;
        }
        fetch(base);
        try {
          return Files.getLastModifiedTime(base.in(path())).toInstant();
        } catch (IOException failed) {
          throw unavailable(failed);
        }
      }

      /** 0 if it is gone or damaged, which must not keep anyone from using the archive. */
      long indexOfBackup(String name) {
        Path file = path().resolve(name);
        try {
          try {
            return downloadBackup(name) ? Base.open(file).index() : 0;
          } finally {
            Files.deleteIfExists(file);
          }
        } catch (ArchiveException damaged) {
          return 0;
        } catch (IOException failed) {
          throw unavailable(failed);
        }
      }

      /** Empty if there is none. */
      String newestBackup() {
        List<String> names = new ArrayList<>();
        Copy.this.list(root.child(id), "kv-backup-", item -> names.add(item.name()));
        return names.stream().filter(FileName::isDatedBackup).reduce("", (older, newer) -> newer);
      }

      @Override
      public Map<FileName, Long> list(Set<String> suspects) {
        Holdings holdings = new Holdings();
        Holdings cold = new Holdings();
        Map<FileName, Long> sizes = new HashMap<>();
        Copy.this.list(
            root.child(id),
            "",
            item -> {
              FileName name = FileName.parse(item.name());
              if (name != null && suspects.contains(item.name())) {
                sizes.put(name, item.sizeBytes());
              } else if (name != null) {
                (item.isCold() ? cold : holdings).add(name, item.sizeBytes());
              }
              return true;
            });
        // The archiver uploads the entries of a cold segment again, perhaps under other names.
        Map<FileName, Long> needed = cold.sizes();
        needed.keySet().removeIf(name -> !name.isBase() && holdings.hasLogOf(name));
        needed.forEach(holdings::add);
        sizes.putAll(holdings.sizes());
        return sizes;
      }

      @Override
      public void fetch(FileName name) {
        if (!Files.exists(name.in(path()))) {
          download(name.toString());
        }
      }

      @Override
      public boolean tryFetch(FileName name) {
        BucketUrl object = root.child(id).child(name);
        try {
          if (!skipped.contains(object)) {
            fetch(name);
          }
        } catch (StorageFailure unreadable) {
          skipped.add(object);
          progress.note(
              "warning: continuing without a segment that is read only for its times: "
                  + unreadable.getMessage());
        }
        return !skipped.contains(object);
      }

      boolean downloadBackup(String name) {
        List<ObjectStore.Item> items = new ArrayList<>();
        Copy.this.list(root.child(id), name, items::add);
        progress.begin("downloading " + name, items.isEmpty() ? 0 : items.get(0).sizeBytes());
        return download(name);
      }

      private boolean download(String name) {
        try {
          return store.get(root.child(id).child(name), path().resolve(name), progress::advance);
        } catch (IOException failed) {
          throw unavailable(failed);
        }
      }
    }
  }
}
