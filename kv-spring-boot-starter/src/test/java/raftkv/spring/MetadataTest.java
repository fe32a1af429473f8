package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.io.UrlResource;
import org.springframework.util.ClassUtils;
import org.yaml.snakeyaml.Yaml;

/** The build runs no annotation processors, so the metadata for IDEs is maintained as a file. */
final class MetadataTest {
  @Test
  void theMetadataAndTheKnownNamesMatchThePropertiesClass() throws Exception {
    Map<String, String> declared = new TreeMap<>();
    describe("raftkv", RaftKvProperties.class, declared);
    Map<String, String> documented = new TreeMap<>();
    for (Map<String, Object> property : metadata()) {
      assertThat(property.get("description")).asString().endsWith(".");
      documented.put(
          (String) property.get("name"), property.get("type") + " " + property.get("defaultValue"));
    }
    documented.keySet().removeIf(name -> name.matches("(raftkv\\.lock|management)\\..*"));

    assertThat(documented).isEqualTo(declared);
    assertThat(RaftKvProperties.NAMES).containsExactlyInAnyOrderElementsOf(declared.keySet());
  }

  private static List<Map<String, Object>> metadata() throws IOException {
    for (URL file :
        Collections.list(
            MetadataTest.class
                .getClassLoader()
                .getResources("META-INF/spring-configuration-metadata.json"))) {
      String text = new UrlResource(file).getContentAsString(StandardCharsets.UTF_8);
      if (text.contains("raftkv.endpoints")) {
        Map<String, List<Map<String, Object>>> json = new Yaml().load(text);
        return json.get("properties");
      }
    }
    throw new AssertionError("no metadata");
  }

  private static void describe(String prefix, Class<?> type, Map<String, String> result) {
    RecordComponent[] components = type.getRecordComponents();
    for (int i = 0; i < components.length; i++) {
      Class<?> raw = components[i].getType();
      String name = prefix + "." + DataObjectPropertyName.toDashedForm(components[i].getName());
      if (raw.isRecord()) {
        describe(name, raw, result);
        continue;
      }
      DefaultValue initial =
          type.getDeclaredConstructors()[0].getParameters()[i].getAnnotation(DefaultValue.class);
      String typeName =
          raw.isPrimitive()
              ? ClassUtils.resolvePrimitiveIfNecessary(raw).getName()
              : components[i].getGenericType().getTypeName();
      boolean none = initial == null || initial.value().length == 0;
      result.put(name, typeName + " " + (none ? null : initial.value()[0]));
    }
  }
}
