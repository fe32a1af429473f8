package raftkv.e2e.differential;

import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks for a shorter program that still gives different answers: first without some steps, then
 * without some values in their requests.
 */
final class Shrinker {
  private static final int MOST_RUNS = 3_000;

  private final Function<Program, @Nullable Difference> comparison;
  private Difference smallest;
  private int runs;

  private Shrinker(Difference found, Function<Program, @Nullable Difference> comparison) {
    this.smallest = found;
    this.comparison = comparison;
  }

  /** Returns the smallest difference found; the given one if it does not show again. */
  static Difference shrink(Difference found, Function<Program, @Nullable Difference> comparison) {
    Shrinker shrinker = new Shrinker(found, comparison);
    boolean goesOn = comparison.apply(found.program()) != null;
    while (goesOn) {
      boolean dropped = shrinker.dropSteps();
      goesOn = shrinker.simplifyRequests() || dropped;
    }
    return shrinker.smallest;
  }

  private List<Step> steps() {
    return smallest.program().steps();
  }

  private boolean dropSteps() {
    boolean isSmaller = false;
    for (int length = Math.max(1, steps().size() / 2); length > 0; length /= 2) {
      for (int from = steps().size() - length; from >= 0; from -= length) {
        List<Step> rest = new ArrayList<>(steps());
        rest.subList(from, from + length).clear();
        isSmaller |= stillDiffers(rest);
      }
    }
    return isSmaller;
  }

  private boolean simplifyRequests() {
    boolean isSmaller = false;
    for (int i = 0; i < steps().size(); i++) {
      while (simplify(i)) {
        isSmaller = true;
      }
    }
    return isSmaller;
  }

  private boolean simplify(int place) {
    Step step = steps().get(place);
    if (step.isAuth()) {
      // Without root's password, the run could not be cleaned up.
      return false;
    }
    for (Message simpler : Messages.simpler(step.request())) {
      List<Step> changed = new ArrayList<>(steps());
      changed.set(place, step.withRequest(simpler));
      if (stillDiffers(changed)) {
        return true;
      }
    }
    return false;
  }

  private boolean stillDiffers(List<Step> steps) {
    if (steps.isEmpty() || runs++ >= MOST_RUNS) {
      return false;
    }
    Difference difference = comparison.apply(new Program(steps, smallest.program().isAlone()));
    if (difference != null) {
      smallest = difference;
    }
    return difference != null;
  }
}
