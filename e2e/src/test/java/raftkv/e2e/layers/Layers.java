package raftkv.e2e.layers;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import java.util.List;
import java.util.stream.Stream;

/**
 * The layer rules: which package may depend on which. The rule on clocks, randomness and threads is
 * in {@link BannedCalls}.
 */
final class Layers {
  /** Arrays and primitives have no package and may be used everywhere. */
  private static final DescribedPredicate<JavaClass> PLAIN = resideInAnyPackage("");

  private static final String[] GENERATED_AND_GRPC = {
    "raftkv.proto..", "io.grpc..", "com.google.protobuf..", "com.google.rpc.."
  };

  /** The packages that all others of a node may use. */
  private static final List<String> BASE =
      List.of(
          "raftkv.raft..",
          "raftkv.ports..",
          "raftkv.errors..",
          "raftkv.values..",
          "raftkv.identity..",
          "raftkv.addressbook..");

  private Layers() {}

  /** Layer rule 1: the core depends only on java.lang, java.util, charsets and itself. */
  static ArchRule coreDependsOnNothingElse() {
    return classes()
        .that(resideInAPackage("raftkv.raft.."))
        .should()
        .onlyDependOnClassesThat(
            PLAIN.or(
                resideInAnyPackage(
                    "raftkv.raft..",
                    "java.lang",
                    "java.nio.charset",
                    "java.util",
                    "java.util.function",
                    "java.util.random",
                    "org.jspecify.annotations")))
        .as("raft uses java.lang, java.nio.charset, java.util (also .function, .random) and itself")
        .allowEmptyShould(true);
  }

  /** Layer rule 2: ports depend on the core, and node depends on ports and the core. */
  static ArchRule portsAndNodeKnowOnlyTheCore() {
    CompositeArchRule rule = CompositeArchRule.of(knowsOnlyOfOurs("raftkv.node.."));
    for (String base : BASE) {
      rule = rule.and(knowsOnlyOfOurs(base));
    }
    return rule;
  }

  /** Layer rule 3: the adapters depend neither on each other nor on node. */
  static ArchRule adaptersKnowNeitherEachOtherNorNode() {
    return CompositeArchRule.of(adapter("storage", "state", "peers", "server"))
        .and(adapter("state", "storage", "peers", "server"))
        .and(adapter("peers", "storage", "state", "server"))
        .and(adapter("net", "storage", "state", "peers", "server"))
        .and(adapter("server.runtime", "storage", "state", "peers"));
  }

  /** Layer rule 4: only the outer packages use generated code and gRPC. */
  static ArchRule grpcStaysAtTheEdges() {
    ArchRule monitoring =
        noClasses()
            .that(resideInAPackage("raftkv.monitoring"))
            .should()
            .dependOnClassesThat(
                resideInAnyPackage(GENERATED_AND_GRPC)
                    .and(resideOutsideOfPackages("io.grpc.netty.shaded.io.netty..")))
            .as("monitoring uses the Netty inside gRPC, but not gRPC")
            .allowEmptyShould(true);
    ArchRule others =
        noClasses()
            .that(
                resideInAPackage("raftkv..")
                    .and(
                        resideOutsideOfPackages(
                                "raftkv.proto..",
                                "raftkv.address..",
                                "raftkv.archive..",
                                "raftkv.monitoring",
                                "raftkv.net..",
                                "raftkv.peers..",
                                "raftkv.api..",
                                "raftkv.client..",
                                "raftkv.cli..",
                                "raftkv.bench..")
                            .or(resideInAPackage("raftkv.client.session.."))))
            .should()
            .dependOnClassesThat(resideInAnyPackage(GENERATED_AND_GRPC))
            .as("gRPC's types appear only in address, archive, net, peers, api, client, cli, bench")
            .allowEmptyShould(true);
    return CompositeArchRule.of(others).and(monitoring);
  }

  /** Layer rule 6: packages do not depend on each other in cycles. */
  static ArchRule packagesHaveNoCycles() {
    return slices().matching("raftkv.(**)").should().beFreeOfCycles().allowEmptyShould(true);
  }

  /** Layer rule 7: api depends only on the packages between which it translates. */
  static ArchRule apiKnowsWhatItTranslates() {
    return knowsOnlyOfOurs(
        "raftkv.api..",
        "raftkv.monitoring.health..",
        "raftkv.net.http..",
        "raftkv.net.inbound..",
        "raftkv.service..",
        "raftkv.node..",
        "raftkv.state..",
        "raftkv.address..",
        "raftkv.proto..");
  }

  /** The request layer sees a node only through its contract, and no API. */
  static ArchRule serviceKnowsTheContractAndTheState() {
    return knowsOnlyOfOurs("raftkv.service..", "raftkv.node.contract..", "raftkv.state..");
  }

  /** Layer rule 8: the simulation uses the parts of the server, but not its network and threads. */
  static ArchRule simulationHasNoEdges() {
    return noClasses()
        .that()
        .resideInAPackage("raftkv.simulation..")
        .should()
        .dependOnClassesThat(
            resideInAnyPackage(
                "raftkv.net..", "raftkv.peers..", "raftkv.api..", "raftkv.server.runtime.."))
        .as("simulation depends neither on net nor on peers nor on api nor on server.runtime")
        .allowEmptyShould(true);
  }

  /** No package depends on the server package, which puts all the others together. */
  static ArchRule noPackageDependsOnTheServer() {
    return noClasses()
        .that(not(resideInAPackage("raftkv.server..")))
        .should()
        .dependOnClassesThat(resideInAPackage("raftkv.server.."))
        .as("no other package depends on the server")
        .allowEmptyShould(true);
  }

  /**
   * Only the start uses the recovery of a damaged log, which happens before the node runs. Requests
   * never use it.
   */
  static ArchRule onlyBootKnowsRecovery() {
    return noClasses()
        .that(
            resideOutsideOfPackages(
                "raftkv.node.recovery..", "raftkv.boot..", "raftkv.simulation.."))
        .should()
        .dependOnClassesThat(resideInAPackage("raftkv.node.recovery.."))
        .as("only boot and the simulation depend on recovery")
        .allowEmptyShould(true);
  }

  /** {@code proto} is on every client's class path, so it gets no further package. */
  static ArchRule protoGetsNoNewPackage() {
    return classes()
        .that(DescribedPredicate.describe("are in the module proto", Layers::isInProto))
        .should()
        .resideInAnyPackage("raftkv.proto..", "raftkv.address", "raftkv.pem")
        .allowEmptyShould(true);
  }

  /** Maven passes a module on as its directory of classes or as its jar, both in its target. */
  static boolean isInProto(JavaClass type) {
    return type.getSource()
        .filter(file -> file.getUri().toString().contains("/proto/target/"))
        .isPresent();
  }

  private static ArchRule adapter(String name, String... others) {
    String[] forbidden = new String[others.length + 1];
    for (int i = 0; i < others.length; i++) {
      forbidden[i] = "raftkv." + others[i] + "..";
    }
    forbidden[others.length] = "raftkv.node..";
    return noClasses()
        .that()
        .resideInAPackage("raftkv." + name + "..")
        .should()
        .dependOnClassesThat(resideInAnyPackage(forbidden))
        .as(name + " depends neither on the other adapters nor on node")
        .allowEmptyShould(true);
  }

  /** Among our packages, {@code who} uses only itself, the base and {@code others}. */
  private static ArchRule knowsOnlyOfOurs(String who, String... others) {
    String[] whom =
        Stream.of(List.of(who), BASE, List.of(others))
            .flatMap(List::stream)
            .distinct()
            .toArray(String[]::new);
    return noClasses()
        .that()
        .resideInAPackage(who)
        .should()
        .dependOnClassesThat(resideInAPackage("raftkv..").and(resideOutsideOfPackages(whom)))
        .as(who + " depends, among our packages, only on " + String.join(", ", whom))
        .allowEmptyShould(true);
  }
}
