package raftkv.e2e.layers;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the code of all modules against the layer rules. */
@Tag("long")
final class LayersTest {
  private static final JavaClasses CODE =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          // These are on the class path only for the tests of kv-cli.
          .withImportOption(place -> !place.contains("-tests.jar"))
          .withImportOption(place -> !place.contains("/raftkv/testing/"))
          .importPackages("raftkv");

  @ParameterizedTest
  @EnumSource(LayerRule.class)
  void codeKeepsTheRule(LayerRule rule) {
    rule.rule().check(CODE);
  }

  // Goal: the rules see every package, so that none passes because it checks nothing.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "raftkv.raft",
        "raftkv.ports",
        "raftkv.errors",
        "raftkv.values",
        "raftkv.identity",
        "raftkv.addressbook",
        "raftkv.monitoring",
        "raftkv.boot",
        "raftkv.node",
        "raftkv.node.members",
        "raftkv.node.recovery",
        "raftkv.storage.wal",
        "raftkv.state",
        "raftkv.state.model",
        "raftkv.net",
        "raftkv.peers",
        "raftkv.tls",
        "raftkv.api",
        "raftkv.api.json",
        "raftkv.monitoring.health",
        "raftkv.admin.inspect",
        "raftkv.admin.restore",
        "raftkv.command",
        "raftkv.server.runtime",
        "raftkv.server",
        "raftkv.client",
        "raftkv.client.session",
        "raftkv.cli",
        "raftkv.address",
        "raftkv.archive",
        "raftkv.simulation",
        "raftkv.simulation.node",
        "raftkv.simulation.history",
        "raftkv.bench",
        "raftkv.proto.kv.v1",
        "raftkv.proto.raft.v1"
      })
  void rulesSeeThePackage(String name) {
    assertThat(CODE.containPackage(name)).isTrue();
  }

  @Test
  void rulesSeeWhichClassesAreInProto() {
    assertThat(Layers.isInProto(CODE.get("raftkv.address.NodeAddress"))).isTrue();
    assertThat(Layers.isInProto(CODE.get("raftkv.server.Main"))).isFalse();
  }

  @Test
  void rulesDoNotSeeTests() {
    assertThat(CODE.containPackage("raftkv.e2e")).isFalse();
  }
}
