package raftkv.e2e.differential;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Calls that run one after another.
 *
 * @param isAlone no other program may run on the server at the same time
 */
record Program(List<Step> steps, boolean isAlone) {
  boolean hasUsers() {
    return steps.stream().anyMatch(Step::isAuth);
  }

  /**
   * Returns the program without the features that a server does not offer.
   *
   * @param features methods ({@code LeaseGrant}), fields ({@code RangeRequest.min_mod_revision})
   *     and values of enums ({@code CompareTarget.LEASE})
   */
  Program without(Set<String> features) {
    List<Step> left =
        steps.stream()
            .filter(step -> !features.contains(step.method()))
            .map(step ->
                step.withRequest(
                    Messages.rewrite(
                        step.request(), (field, value) -> offered(features, field, value))))
            .toList();
    return new Program(left, isAlone);
  }

  private static @Nullable Object offered(
      Set<String> features, FieldDescriptor field, Object value) {
    boolean isRefused =
        features.contains(field.getContainingType().getName() + "." + field.getName())
            || (value instanceof EnumValueDescriptor constant
                && features.contains(constant.getType().getName() + "." + constant.getName()));
    return isRefused ? null : value;
  }

  @Override
  public String toString() {
    return steps.stream().map(Step::toString).collect(Collectors.joining("\n"));
  }
}
