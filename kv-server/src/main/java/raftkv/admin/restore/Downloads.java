package raftkv.admin.restore;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.Contents;
import raftkv.bucket.ObjectStore;
import raftkv.bucket.SingleBackup;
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
      return local(word, options);
    }
    Copy opened = open(word, options.scratchOr(defaultScratch));
    String id = opened.choose(options.cluster());
    check.accept(opened);
    return opened.input(id, options, options.pointOption());
  }

  /**
   * The same for each cluster at the URL, unless one is named. The highest indexes come last. An
   * earlier cluster is skipped if its backups have expired.
   *
   * @param needsOne whether several clusters are an error
   * @param archiveOption an option that was given, and needs an archive; else null
   */
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
  public List<Input> resolveAll(
      String word, ArchiveOptions options, boolean needsOne, @Nullable String archiveOption) {
    if (!BucketUrl.isUrl(word)) {
      return List.of(
          archiveOption == null ? new Input(Path.of(word), options) : local(word, options));
    }
    Copy opened = open(word, Objects.requireNonNull(options.scratch()));
    if (needsOne
        || opened.named != null
        || options.cluster() != null
        || opened.clusterIds().size() == 1) {
      return List.of(opened.input(opened.choose(options.cluster()), options, archiveOption));
    }
    List<String> ids = opened.byIndex();
    List<Input> inputs = new ArrayList<>();
    for (String id : ids) {
      Contents contents = opened.contentsOf(opened.root.child(id));
      if (id.equals(ids.getLast())) {
        inputs.add(opened.input(id, options, null));
      } else if (contents.hasBase() || contents.newestBackup() != null) {
        inputs.add(opened.newestInput(id, options, null));
      } else {
        call.note("warning: skipping " + opened.root.child(id) + ", which has no base or backup");
      }
    }
    return inputs;
  }

  private Input local(String word, ArchiveOptions options) {
    Path path = Path.of(word);
    try {
      if (Files.isReadable(path) && Archive.isArchive(path)) {
        new NewerData(call, word)
            .refuse(Contents.of(path, options.cluster()), options, path::resolve);
      }
    } catch (IOException failed) {
      throw unavailable(failed);
    }
    return new Input(path, options);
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
    Copy opened = new Copy(store, url, scratch, progress, new NewerData(call, word));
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
    private final NewerData newerData;
    private final Path directory;
    private final List<String> directories;

    /** The first listing of each cluster's directory. */
    private final Map<BucketUrl, Contents> listings = new HashMap<>();

    /** The objects that were done without, so that each is tried and reported once. */
    private final Set<BucketUrl> skipped = new HashSet<>();

    /** The cluster, and the single backup, that the URL names; else null. */
    private final @Nullable String named;

    private final @Nullable String backup;

    private Copy(
        ObjectStore store, BucketUrl url, Path scratch, Progress progress, NewerData newerData) {
      this.newerData = newerData;
      this.store = store;
      this.progress = progress;
      this.backup = FileName.isDatedBackup(url.name()) ? url.name() : null;
      BucketUrl folder = backup == null ? url : url.parent();
      List<String> children = clustersAt(folder);
      this.named = children.isEmpty() && FileName.isClusterId(folder.name()) ? folder.name() : null;
      this.root = named == null ? folder : folder.parent();
      this.directories = named == null ? children : clustersAt(root);
      if (named == null ? clusterIds().isEmpty() : directories.isEmpty()) {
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

    /** Stops at the first segment, so that a cluster's own directory is not listed whole. */
    private List<String> clustersAt(BucketUrl folder) {
      List<String> ids = new ArrayList<>();
      try {
        store.list(
            folder,
            "",
            "",
            item -> ids.add(item.name().replaceFirst("/$", "")) && !item.name().startsWith("log-"));
      } catch (IOException failed) {
        throw unavailable(failed);
      }
      ids.removeIf(id -> !FileName.isClusterId(id));
      return ids;
    }

    /** With versioning, a deleted directory is still listed. */
    private boolean isCluster(String id) {
      return directories.contains(id) && !contentsOf(root.child(id)).isEmpty();
    }

    private List<String> clusterIds() {
      return directories.stream().filter(this::isCluster).toList();
    }

    private Contents contentsOf(BucketUrl cluster) {
      return listings.computeIfAbsent(cluster, unlisted -> list(cluster, Set.of()));
    }

    private Contents list(BucketUrl cluster, Set<String> suspects) {
      try {
        Contents contents = Contents.forRestore();
        contents.list(store, cluster, suspects, listings.getOrDefault(cluster, new Contents()), 0);
        return contents;
      } catch (IOException failed) {
        throw unavailable(failed);
      }
    }

    private String choose(@Nullable String option) {
      String id = option != null ? option : named;
      if (id == null ? clusterIds().size() == 1 : isCluster(id)) {
        return id == null ? clusterIds().get(0) : id;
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
      Contents contents = contentsOf(root.child(id));
      SingleBackup newest = contents.newestBackup();
      String single =
          newest == null ? "" : "newest single backup at " + FileName.timeOfBackup(newest.name());
      if (contents.archiveIndex() == 0) {
        return single;
      }
      try {
        Cluster cluster = new Cluster(id);
        return ArchiveReader.summary(Archive.survey(cluster.path(), cluster, Set.of()))
            + (single.isEmpty() ? "" : "; " + single);
      } catch (StorageFailure unreadable) {
        return String.valueOf(unreadable.getMessage());
      } catch (IOException failed) {
        throw unavailable(failed);
      }
    }

    private List<String> byIndex() {
      return clusterIds().stream().sorted(Comparator.comparingLong(this::highestIndex)).toList();
    }

    private long highestIndex(String id) {
      Contents contents = contentsOf(root.child(id));
      SingleBackup newest = contents.newestBackup();
      return Math.max(contents.archiveIndex(), newest == null ? 0 : newest.index());
    }

    /** The highest index in the copies of the other clusters; 0 if there is none. */
    long highestIndexExcept(String clusterId) {
      return clusterIds().stream()
          .filter(id -> !id.equals(clusterId))
          .mapToLong(this::highestIndex)
          .reduce(0, Math::max);
    }

    /** What a restore of this cluster reads. Throws if the operator has to choose. */
    private Input input(String id, ArchiveOptions options, @Nullable String archiveOption) {
      if (backup == null) {
        newerData.refuse(contentsOf(root.child(id)), options, root.child(id)::child);
      }
      return newestInput(id, options, archiveOption);
    }

    private Input newestInput(String id, ArchiveOptions options, @Nullable String archiveOption) {
      Cluster cluster = new Cluster(id);
      Contents contents = contentsOf(root.child(id));
      SingleBackup newest = contents.newestBackup();
      if (backup == null && contents.hasBase()) {
        return new Input(cluster.path(), options.from(cluster));
      }
      String name = backup != null ? backup : newest == null ? "" : newest.name();
      if (archiveOption != null && !name.isEmpty()) {
        throw ArchiveOptions.needsArchive(archiveOption, cluster.url(name));
      }
      progress.begin("downloading " + name, contents.sizeOfBackup(name));
      if (name.isEmpty() || !cluster.download(name)) {
        throw new StorageFailure(
            ExitCode.UNAVAILABLE,
            root.child(id) + (name.isEmpty() ? " has no backup yet" : " has no " + name));
      }
      return new Input(cluster.path().resolve(name), options.from(null));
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

      BucketUrl url(Object name) {
        return root.child(id).child(name);
      }

      /** Lists again, because a running archiver replaces objects. */
      @Override
      public Map<FileName, Long> list(Set<String> suspects) {
        return Copy.this.list(root.child(id), suspects).files();
      }

      @Override
      public void fetch(FileName name) {
        if (!Files.exists(name.in(path()))) {
          download(name.toString());
        }
      }

      @Override
      public boolean tryFetch(FileName name) {
        BucketUrl object = url(name);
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

      private boolean download(String name) {
        try {
          return store.get(url(name), path().resolve(name), progress::advance);
        } catch (IOException failed) {
          throw unavailable(failed);
        }
      }
    }
  }
}
