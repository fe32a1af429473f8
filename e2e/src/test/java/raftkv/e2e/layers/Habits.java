package raftkv.e2e.layers;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Conventions for all packages except generated ones: on names, nullness, command lines and files.
 */
final class Habits {
  private static final DescribedPredicate<JavaClass> OURS =
      resideInAPackage("raftkv..").and(resideOutsideOfPackage("raftkv.proto.."));

  /**
   * The settings that every command line parser must change, because picocli has other defaults.
   */
  private static final Set<String> LITERAL_WORDS =
      Set.of("setExpandAtFiles", "setTrimQuotes", "setInterpolateVariables");

  private Habits() {}

  /** The name of a type says what it is, without fillers such as Impl or Manager. */
  static ArchRule namesSayWhatATypeIs() {
    return noClasses()
        .that(OURS)
        .should()
        .haveNameMatching(".*(Impl|Manager|Helper|Util|Utils)")
        .orShould()
        .haveNameMatching(".*[.$]Abstract[A-Z].*")
        .as("no type is called Impl, Manager, Helper, Util or Abstract")
        .allowEmptyShould(true);
  }

  /** Every package is marked as {@code @NullMarked}, because NullAway skips all others. */
  static ArchRule packagesAreNullMarked() {
    return classes()
        .that(OURS)
        .should(
            new ArchCondition<JavaClass>("be in a package marked @NullMarked") {
              @Override
              public void check(JavaClass item, ConditionEvents events) {
                boolean marked = item.getPackage().isAnnotatedWith(NullMarked.class);
                String message = item.getFullName() + " is in a package without @NullMarked";
                events.add(new SimpleConditionEvent(item, marked, message));
              }
            })
        .allowEmptyShould(true);
  }

  /**
   * Command line parsers take arguments literally. By default, picocli replaces {@code @file} by
   * the contents of the file and {@code ${name}} by the value of a variable, which would silently
   * change a value that the user wants to store.
   */
  static ArchRule parsersTakeWordsAsTheyAre() {
    return classes()
        .that(OURS)
        .should(
            new ArchCondition<JavaClass>("take words as they are if they parse command lines") {
              @Override
              public void check(JavaClass item, ConditionEvents events) {
                boolean parses =
                    item.getConstructorCallsFromSelf().stream()
                        .anyMatch(call -> isParser(call.getTargetOwner()));
                Set<String> told =
                    item.getMethodCallsFromSelf().stream()
                        .filter(call -> isParser(call.getTargetOwner()))
                        .map(JavaAccess::getName)
                        .collect(Collectors.toSet());
                String message = item.getFullName() + " parses command lines without all of ";
                events.add(
                    new SimpleConditionEvent(
                        item, !parses || told.containsAll(LITERAL_WORDS), message + LITERAL_WORDS));
              }
            })
        .allowEmptyShould(true);
  }

  private static boolean isParser(JavaClass called) {
    return called.getName().equals("picocli.CommandLine");
  }

  /** A file mode throws on Windows, so it is set only where the system is checked. */
  static ArchRule onlyTheOwnersUseFileModes() {
    return noClasses()
        .that(OURS.and(resideOutsideOfPackage("raftkv.os")))
        .and()
        .doNotHaveFullyQualifiedName("raftkv.storage.FileDisk")
        .should()
        .accessTargetWhere(
            describe(
                "is for POSIX only", call -> call.getTarget().getFullName().contains("PosixFile")))
        .as("only raftkv.os and FileDisk use file modes, which Windows does not have")
        .allowEmptyShould(true);
  }

  /**
   * No file is mapped into memory: if its disk is full or fails, a signal ends the JVM, not an
   * exception.
   */
  static ArchRule noFileIsMapped() {
    return noClasses()
        .that(OURS)
        .should()
        .callMethodWhere(
            describe(
                "maps a file",
                call ->
                    call.getName().equals("map")
                        && call.getTargetOwner().isAssignableTo(FileChannel.class)))
        .orShould()
        .dependOnClassesThat()
        .areAssignableTo(MappedByteBuffer.class)
        .as("no file is mapped into memory")
        .allowEmptyShould(true);
  }
}
