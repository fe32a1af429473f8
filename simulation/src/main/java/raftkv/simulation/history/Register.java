package raftkv.simulation.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of one key: a register with puts, conditional writes and deletes.
 * Values are numbered, so that a state is an int; {@link #ABSENT} stands for an absent key.
 */
final class Register {
  static final int ABSENT = 0;

  /** The operation cannot have given its answer in this state. */
  static final int IMPOSSIBLE = -1;

  private final Map<String, Integer> numbers = new HashMap<>();
  private final List<String> names = new ArrayList<>();

  /** For each value's number, the number of its plain value without label. */
  private final List<Integer> values = new ArrayList<>();

  Register() {
    names.add("absent");
    values.add(ABSENT);
  }

  int numberOf(@Nullable String value) {
    if (value == null) {
      return ABSENT;
    }
    Integer known = numbers.get(value);
    if (known != null) {
      return known;
    }
    int number = names.size();
    numbers.put(value, number);
    names.add(value);
    values.add(number);
    String plain = LabelledValue.valueOf(value);
    if (!plain.equals(value)) {
      values.set(number, numberOf(plain));
    }
    return number;
  }

  String nameOf(int state) {
    return names.get(state);
  }

  /** The state after the operation, or {@link #IMPOSSIBLE} if its answer does not fit the state. */
  int next(Operation operation, int state) {
    return switch (operation.call()) {
      case Call.Put(String value) -> numberOf(value);
      case Call.CompareAndSet swap -> nextOfSwap(swap, operation.answer(), state);
      case Call.DeleteStored delete -> nextOfDelete(delete, operation.answer(), state);
      case Call.Delete _ when operation.answer() instanceof Answer.Removed removed ->
          numberOf(removed.value()) == state ? ABSENT : IMPOSSIBLE;
      // A delete of unknown fate can take effect in every state.
      case Call.Delete _ -> ABSENT;
      case Call.Get _ ->
          operation.answer() instanceof Answer.Read read && numberOf(read.value()) == state
              ? state
              : IMPOSSIBLE;
    };
  }

  private int nextOfSwap(Call.CompareAndSet swap, Answer answer, int state) {
    boolean holds = numberOf(swap.expected()) == values.get(state);
    if (answer instanceof Answer.Refused refused) {
      return !holds && numberOf(refused.current()) == state ? state : IMPOSSIBLE;
    }
    // If the fate is unknown and the condition fails, the operation has no effect and is left out.
    return holds ? numberOf(swap.value()) : IMPOSSIBLE;
  }

  private int nextOfDelete(Call.DeleteStored delete, Answer answer, int state) {
    boolean holds = numberOf(delete.expected()) == state;
    if (answer instanceof Answer.Refused refused) {
      return !holds && numberOf(refused.current()) == state ? state : IMPOSSIBLE;
    }
    // As in nextOfSwap: an operation without effect is left out.
    return holds ? ABSENT : IMPOSSIBLE;
  }

  /**
   * The values that an operation returned or expected. No answer depends on other values once they
   * are overwritten.
   */
  static List<String> relevantValues(List<Operation> history) {
    List<String> values = new ArrayList<>();
    for (Operation operation : history) {
      values.add(valueIn(operation.answer()));
      if (operation.call() instanceof Call.CompareAndSet swap) {
        values.add(swap.expected());
      } else if (operation.call() instanceof Call.DeleteStored delete) {
        values.add(delete.expected());
      }
    }
    return values.stream().filter(Objects::nonNull).distinct().toList();
  }

  private static @Nullable String valueIn(Answer answer) {
    return switch (answer) {
      case Answer.Read read -> read.value();
      case Answer.Refused refused -> refused.current();
      case Answer.Removed removed -> removed.value();
      case Answer.Stored _, Answer.Unknown _ -> null;
    };
  }
}
