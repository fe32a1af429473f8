package raftkv.e2e.layers;

import com.tngtech.archunit.lang.ArchRule;

/** All rules, so that the tests cannot miss one. */
enum LayerRule {
  CORE_DEPENDS_ON_NOTHING_ELSE(Layers.coreDependsOnNothingElse()),
  PORTS_AND_NODE_KNOW_ONLY_THE_CORE(Layers.portsAndNodeKnowOnlyTheCore()),
  ADAPTERS_KNOW_NEITHER_EACH_OTHER_NOR_NODE(Layers.adaptersKnowNeitherEachOtherNorNode()),
  GRPC_STAYS_AT_THE_EDGES(Layers.grpcStaysAtTheEdges()),
  TIME_RANDOMNESS_AND_THREADS_COME_FROM_THE_EDGES(
      BannedCalls.timeRandomnessAndThreadsComeFromTheEdges()),
  PACKAGES_HAVE_NO_CYCLES(Layers.packagesHaveNoCycles()),
  API_KNOWS_WHAT_IT_TRANSLATES(Layers.apiKnowsWhatItTranslates()),
  SERVICE_KNOWS_THE_CONTRACT_AND_THE_STATE(Layers.serviceKnowsTheContractAndTheState()),
  SIMULATION_HAS_NO_EDGES(Layers.simulationHasNoEdges()),
  ONLY_BOOT_KNOWS_RECOVERY(Layers.onlyBootKnowsRecovery()),
  NO_PACKAGE_DEPENDS_ON_THE_SERVER(Layers.noPackageDependsOnTheServer()),
  PROTO_GETS_NO_NEW_PACKAGE(Layers.protoGetsNoNewPackage()),
  ONLY_THE_TOP_ENDS_THE_PROCESS(BannedCalls.onlyTheTopEndsTheProcess()),
  NOTHING_DEPENDS_ON_HASH_ORDER(BannedCalls.nothingDependsOnHashOrder()),
  NO_FILE_IS_MAPPED(Habits.noFileIsMapped()),
  ONLY_THE_OWNERS_USE_FILE_MODES(Habits.onlyTheOwnersUseFileModes()),
  PARSERS_TAKE_WORDS_AS_THEY_ARE(Habits.parsersTakeWordsAsTheyAre()),
  NAMES_SAY_WHAT_A_TYPE_IS(Habits.namesSayWhatATypeIs()),
  PACKAGES_ARE_NULL_MARKED(Habits.packagesAreNullMarked());

  // The rules of ArchUnit are immutable, but not marked as such.
  @SuppressWarnings("ImmutableEnumChecker")
  private final ArchRule rule;

  LayerRule(ArchRule rule) {
    this.rule = rule;
  }

  ArchRule rule() {
    return rule;
  }
}
