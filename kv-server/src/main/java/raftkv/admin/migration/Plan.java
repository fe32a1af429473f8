package raftkv.admin.migration;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import raftkv.admin.etcd.EtcdSurvey;
import raftkv.units.ByteSizes;

/**
 * The result of the check for one member. Its text is the node's configuration file, with
 * everything else in comments.
 */
public final class Plan {
  private static final int COLUMNS = 100;

  private final Map<String, String> options = new LinkedHashMap<>();
  private final List<String> limits = new ArrayList<>();
  private final List<String> blockers = new ArrayList<>();
  private final List<String> changes = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();
  private final Set<String> accepted;

  private Plan(Set<String> accepted) {
    this.accepted = accepted;
  }

  /**
   * Makes the plan.
   *
   * @param directory the node's data directory
   * @param accepted the settings whose risk the operator accepts, as flags without their dashes
   * @throws raftkv.errors.StorageFailure if a setting is invalid, or belongs to another cluster
   */
  public static Plan of(
      EtcdConfig etcd, EtcdSurvey snapshot, String directory, Set<String> accepted) {
    Plan plan = new Plan(accepted);
    snapshot.blockers().forEach(sentence -> plan.block(capitalized(sentence)));
    snapshot.warnings().forEach(sentence -> plan.change(capitalized(sentence)));
    Network network = new Network(etcd, snapshot.members(), plan);
    network.translate();
    plan.set("data-dir", directory);
    etcd.skip("data-dir");
    new Security(etcd, network, snapshot.hasAuthentication(), plan).translate();
    new Tuning(etcd, plan).translate();
    for (String name : etcd.remaining().keySet()) {
      if (EtcdFlags.advice("--" + name).isEmpty()) {
        plan.risk(
            name, "This check does not know --" + name + ", which may keep clients out of etcd.");
      }
    }
    plan.change(
        "The history is not imported, and revisions jump by at least 10^9. Watchers must list again.");
    plan.change("etcdutl cannot read the nodes' snapshots. Use 'kv-server verify' and 'restore'.");
    plan.write(etcd, snapshot, network);
    return plan;
  }

  /** What has to be resolved before the move. */
  public int blockers() {
    return blockers.size();
  }

  /** The configuration file. */
  public List<String> lines() {
    return List.copyOf(lines);
  }

  void set(String option, Object value) {
    String text = value.toString();
    options.put(option, text.matches("[\\w./:=,\\[\\]-]+") ? text : "'" + text + "'");
  }

  boolean has(String option) {
    return options.containsKey(option);
  }

  /** Adds an option of {@code kv-cli limits}. */
  void limit(String option, Object value) {
    limits.add(option + " " + value);
  }

  /** Notes what would make the import fail, or break clients. */
  void block(String sentence) {
    blockers.add(sentence);
  }

  /** Notes what may let in clients that etcd refused. It blocks until its setting is accepted. */
  void risk(String setting, String sentence) {
    if (accepted.contains(setting)) {
      change("Accepted: " + sentence);
    } else {
      block(sentence + " To go on regardless, add --accept=" + setting);
    }
  }

  /** Notes what behaves differently after the move. */
  void change(String sentence) {
    changes.add(sentence);
  }

  private void write(EtcdConfig etcd, EtcdSurvey snapshot, Network network) {
    section("Blockers", blockers);
    heading("kv-server.conf");
    comment("", network.numbering() + ".");
    options.forEach((name, value) -> lines.add(name + " = " + value));
    heading("Limits, to set once the cluster runs");
    lines.add(limits.isEmpty() ? "# The defaults." : "# kv-cli limits " + String.join(" ", limits));
    writeSize(snapshot);
    section("Changed behavior and defaults", changes);
    List<String> dropped = new ArrayList<>();
    etcd.remaining().forEach((name, value) -> dropped.add(describe("--" + name, value)));
    section("Settings that are not carried over", dropped);
  }

  private static String describe(String flag, String value) {
    String advice = EtcdFlags.advice(flag).orElse("unknown to this check; look it up in etcd");
    // The output is a configuration file, which more users can read than etcd's secrets.
    boolean isSecret = flag.matches(".*(password|secret).*") || value.contains("@");
    return flag + (isSecret ? "" : "=" + value) + ": " + advice;
  }

  private void writeSize(EtcdSurvey snapshot) {
    heading("Size of each node");
    EtcdSurvey.Data data = snapshot.data();
    if (data == null) {
      comment("", "Unknown, because a blocker keeps the keys from being read.");
      return;
    }
    Sizing sizing = Sizing.of(data);
    comment(
        "",
        "Data: %d keys, %s; the key index takes %s."
            .formatted(
                data.keys(),
                ByteSizes.format(data.liveBytes()),
                ByteSizes.format(data.indexBytes())));
    comment(
        "",
        "KV_HEAP=%dm, %d MiB of memory, and %d GB of disk."
            .formatted(sizing.heapMebibytes(), 2 * sizing.heapMebibytes(), sizing.diskGigabytes()));
    comment(
        "",
        ("That includes a history of " + sizing.historyChanges() + " changes. For more history or")
            + " growing data, see the manual's page on sizing.");
  }

  private void section(String title, List<String> items) {
    heading(title + ": " + (items.isEmpty() ? "none" : items.size()));
    items.forEach(item -> comment("- ", item));
  }

  private void heading(String title) {
    if (!lines.isEmpty()) {
      lines.add("");
    }
    lines.add("### " + title);
  }

  /** Wraps a text. It may quote the input, whose line breaks must not end the comment. */
  private void comment(String bullet, String text) {
    String line = "# " + bullet;
    String indent = "# " + " ".repeat(bullet.length());
    for (String word : text.split("[ \\p{Cc}]+", -1)) {
      if (line.length() > indent.length() && line.length() + word.length() > COLUMNS) {
        lines.add(line.stripTrailing());
        line = indent;
      }
      line += word + " ";
    }
    lines.add(line.stripTrailing());
  }

  /** Turns a message of the import into a sentence. */
  private static String capitalized(String message) {
    String text = message.replaceFirst("^warning: ", "");
    return Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
  }
}
