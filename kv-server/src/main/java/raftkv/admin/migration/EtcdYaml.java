package raftkv.admin.migration;

import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import raftkv.errors.StorageFailure;

/**
 * etcd's configuration file or the manifest of its pod, in YAML or JSON. Only the syntax tree is
 * built, so tags create no objects and aliases are not expanded.
 */
final class EtcdYaml {
  private final String file;
  private final Map<String, Node> root;

  private EtcdYaml(String file, MappingNode root) {
    this.file = file;
    this.root = fields(root);
  }

  static EtcdYaml parse(String file, String text) {
    String problem = ": expected lines of name: value";
    try {
      if (new Yaml().compose(new StringReader(text)) instanceof MappingNode root) {
        return new EtcdYaml(file, root);
      }
    } catch (MarkedYAMLException malformed) {
      problem = line(malformed.getProblemMark()) + ": " + malformed.getProblem();
    } catch (YAMLException malformed) {
      problem = ": " + malformed.getMessage();
    }
    throw EtcdConfig.error(
        (file + problem + ". The file must be etcd's YAML configuration, an environment file or a")
            + " pod's manifest; put a command line after -- instead");
  }

  boolean isPod() {
    return root.containsKey("kind");
  }

  /** The settings of a configuration file, by the names of their flags. */
  Map<String, String> settings() {
    Map<String, String> settings = new TreeMap<>();
    root.forEach((name, value) -> {
      switch (name) {
        case "client-transport-security" -> addSecurity(value, "", "client", settings);
        case "peer-transport-security" -> addSecurity(value, "peer-", "peer", settings);
        default -> add(name, value, settings);
      }
    });
    return settings;
  }

  private void addSecurity(Node section, String prefix, String side, Map<String, String> settings) {
    fields(section)
        .forEach((name, value) ->
            add(
                name.startsWith("allowed-") ? side + "-cert-" + name : prefix + name,
                value,
                settings));
  }

  /** etcd ignores a TLS setting outside its section, so that one must not win here. */
  private void add(String name, Node value, Map<String, String> settings) {
    if (settings.put(name, joined(value)) != null) {
      throw error(value, name + " is set both inside and outside its section");
    }
  }

  List<String> podCommand() {
    Map<String, Node> container = container();
    List<String> words = new ArrayList<>();
    for (String part : List.of("command", "args")) {
      items(container.get(part)).forEach(word -> words.add(text(word)));
    }
    return words;
  }

  Map<String, String> podVariables() {
    Map<String, String> variables = new TreeMap<>();
    List<Node> sources = items(container().get("envFrom"));
    if (!sources.isEmpty()) {
      throw error(sources.get(0), "replace envFrom with its variables under env");
    }
    for (Node item : items(container().get("env"))) {
      Map<String, Node> variable = fields(item);
      String name = text(variable.get("name"));
      if (name.startsWith("ETCD_") && variable.containsKey("valueFrom")) {
        throw error(item, "replace the valueFrom of " + name + " with its value");
      }
      variables.put(name, text(variable.get("value")));
    }
    return variables;
  }

  private Map<String, Node> container() {
    List<Map<String, Node>> all =
        items(fields(root.get("spec")).get("containers")).stream().map(this::fields).toList();
    return all.stream()
        .filter(container -> all.size() == 1 || text(container.get("name")).equals("etcd"))
        .findFirst()
        .orElseThrow(() -> EtcdConfig.error(file + " is not a Pod with a container named etcd"));
  }

  private Map<String, Node> fields(@Nullable Node node) {
    Map<String, Node> fields = new TreeMap<>();
    if (node instanceof MappingNode mapping) {
      mapping.getValue().forEach(pair -> fields.put(text(pair.getKeyNode()), pair.getValueNode()));
    } else if (node != null && !node.getTag().equals(Tag.NULL)) {
      throw error(node, "expected indented lines of name: value");
    }
    Node merged = fields.get("<<");
    if (merged != null) {
      throw error(merged, "replace the << that refers to this with the lines themselves");
    }
    return fields;
  }

  private static List<Node> items(@Nullable Node node) {
    if (node instanceof SequenceNode list) {
      return list.getValue();
    }
    return node == null ? List.of() : List.of(node);
  }

  /** A list becomes the value of its flag. */
  private String joined(Node node) {
    return String.join(",", items(node).stream().map(this::text).toList());
  }

  private String text(@Nullable Node node) {
    if (node == null || node.getTag().equals(Tag.NULL)) {
      return "";
    }
    if (node instanceof ScalarNode scalar) {
      return scalar.getValue();
    }
    throw error(node, "expected a single value");
  }

  private StorageFailure error(Node node, String sentence) {
    return EtcdConfig.error(file + line(node.getStartMark()) + ": " + sentence);
  }

  private static String line(@Nullable Mark mark) {
    return mark == null ? "" : " line " + (mark.getLine() + 1);
  }
}
