package raftkv.cli.sync;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.load.ConfigFormat;
import raftkv.cli.load.LoadEntry;

/** The options that name a source, and the choice of its reader. */
final class SourceOptions {
  private static final String FORMATS = "env, json, yaml, properties, export, consul or etcd";

  @Option(
      names = "--from",
      required = true,
      paramLabel = "SOURCE",
      description = "A file or a folder; - for stdin. Repeat it to merge files: later ones win.")
  private List<String> names = List.of();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = FORMATS + ". Default: by the file's name; 'kv-cli export' is recognized.")
  private @Nullable ConfigFormat format;

  @Option(
      names = "--strip-prefix",
      paramLabel = "OLD",
      description = "For consul, etcd and export: remove this prefix from each key.")
  private @Nullable String stripPrefix;

  @Option(
      names = "--dot-files",
      paramLabel = "keep|skip",
      description = "For a folder: whether files such as .htpasswd become keys.")
  private FolderReader.@Nullable DotFiles dotFiles;

  /** The source that is stdin, or else the first. */
  String name() {
    return names.stream().filter(Input::isStdin).findFirst().orElse(names.get(0));
  }

  /**
   * Reads the whole source.
   *
   * @throws UsageError if it is invalid, empty or too large
   */
  Source read(InputStream stdin, String prefix, LoadEntry.Limits limits) throws IOException {
    if (names.contains("")) {
      // Java would read the working directory, for a script whose variable is not set.
      throw new UsageError("--from is empty: name a file or a folder");
    }
    String name = name();
    if (Input.isStdin(name) && stdin instanceof Input.Paragraph) {
      throw new UsageError("in the shell, an empty line would cut off --from -: name a file");
    }
    if (dotFiles != null && !isFolder(name)) {
      throw new UsageError(title(name) + " is no folder: omit --dot-files");
    }
    List<String> titles = names.stream().map(SourceOptions::title).toList();
    Source source = new Source(String.join(" + ", titles), prefix, limits);
    if (names.size() > 1) {
      Merge merge = new Merge(source);
      for (String each : names) {
        addTo(merge, each, stdin, source.part(title(each)));
      }
      merge.finish();
    } else if (isFolder(name)) {
      if (format != null || stripPrefix != null) {
        throw new UsageError(name + " is a folder: omit --format and --strip-prefix");
      }
      FolderReader.read(Path.of(name), dotFiles, source);
    } else {
      read(text(name, stdin, source), source);
    }
    source.checkNotEmpty();
    return source;
  }

  private static String title(String name) {
    return Input.isStdin(name) ? "stdin" : name;
  }

  private static boolean isFolder(String name) {
    return !Input.isStdin(name) && Files.isDirectory(Path.of(name));
  }

  private static SourceText text(String name, InputStream stdin, Source source) throws IOException {
    if (Input.isStdin(name)) {
      return SourceText.read(stdin, source);
    }
    try (InputStream in = Input.of(Path.of(name))) {
      return SourceText.read(in, source);
    }
  }

  private void addTo(Merge merge, String name, InputStream stdin, Source file) throws IOException {
    if (isFolder(name)) {
      throw file.mistake(Merge.FORMATS);
    }
    SourceText text = text(name, stdin, file);
    ConfigFormat chosen = formatOf(text, file);
    merge.checkFormat(chosen, file);
    if (chosen == ConfigFormat.JSON || chosen == ConfigFormat.YAML) {
      merge.add(text.isBlank() ? Tree.NULL : tree(chosen, text, file), text.size(), file);
    } else if (text.isBlank()) {
      throw file.mistake("it is blank: check it, or write a comment in a file without settings");
    } else {
      read(text, file);
      merge.addKeys(text.size(), file);
    }
  }

  private void read(SourceText text, Source source) throws IOException {
    if (text.isBlank()) {
      return;
    }
    ConfigFormat chosen = formatOf(text, source);
    switch (chosen) {
      case ENV -> new EnvReader(text, source).read();
      case JSON, YAML -> tree(chosen, text, source).addTo(source);
      case PROPERTIES -> LineFormats.readProperties(text, source);
      case EXPORT -> LineFormats.readExport(text, source, stripPrefix);
      case CONSUL -> new StoreExports(text, source, oldPrefix()).readConsul();
      case ETCD -> new StoreExports(text, source, oldPrefix()).readEtcd();
    }
  }

  private ConfigFormat formatOf(SourceText text, Source source) {
    ConfigFormat implied =
        text.isExport() ? ConfigFormat.EXPORT : ConfigFormat.ofName(source.name());
    ConfigFormat chosen = format != null ? format : implied;
    if (chosen == null) {
      throw source.mistake("cannot tell its format: add --format with " + FORMATS);
    }
    if (stripPrefix != null
        && !EnumSet.of(ConfigFormat.EXPORT, ConfigFormat.CONSUL, ConfigFormat.ETCD)
            .contains(chosen)) {
      throw new UsageError("--strip-prefix requires --format consul, etcd or export");
    }
    return chosen;
  }

  /** These exports do not record it, and a wrong guess would move every key. */
  private String oldPrefix() {
    if (stripPrefix == null) {
      throw new UsageError("add --strip-prefix with the exported prefix, or '' to keep whole keys");
    }
    return stripPrefix;
  }

  private static Tree tree(ConfigFormat chosen, SourceText text, Source source) throws IOException {
    Tree document =
        chosen == ConfigFormat.JSON ? JsonTree.read(text, source) : YamlTree.read(text, source);
    StoreExports.refuseAsPlainData(document, source);
    return document;
  }
}
