package raftkv.cli;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import raftkv.cli.common.DurationText;
import raftkv.cli.common.UsageError;
import raftkv.client.Compare;
import raftkv.client.Compare.Property;
import raftkv.client.Compare.Relation;
import raftkv.client.KeyRange;
import raftkv.client.KvValue;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;

/**
 * Reads a transaction from text: a condition or an operation a line. Operations are written as the
 * commands of the same name.
 *
 * <pre>
 *   if KEY = VALUE          also != &lt; &gt;
 *   if KEY index = N        also version, created, lease
 *   if KEY exists           also absent
 *   put KEY VALUE           also with --ttl TIME or --lease ID
 *   del KEY                 also --prefix PREFIX
 *   get KEY
 *   list PREFIX
 *   count PREFIX
 *   else                    what follows is done if a condition does not hold
 * </pre>
 */
final class TxnScript {
  private static final Map<String, Relation> RELATIONS =
      Map.of(
          "=", Relation.EQUAL,
          "!=", Relation.NOT_EQUAL,
          ">", Relation.GREATER,
          "<", Relation.LESS);

  private static final Map<String, Property> NUMBERS =
      Map.of(
          "index", Property.MOD_INDEX,
          "created", Property.CREATE_INDEX,
          "version", Property.VERSION,
          "lease", Property.LEASE_ID);

  private final List<Compare> conditions = new ArrayList<>();
  private final List<TxnOperation> then = new ArrayList<>();
  private final List<TxnOperation> otherwise = new ArrayList<>();
  private final UnaryOperator<String> keyOf;
  private boolean afterElse;

  private TxnScript(UnaryOperator<String> keyOf) {
    this.keyOf = keyOf;
  }

  /**
   * Returns the transaction.
   *
   * @param keyOf converts a word to the key that it names
   * @throws UsageError if a line is malformed; it names the line
   */
  static Txn parse(String text, UnaryOperator<String> keyOf) {
    TxnScript script = new TxnScript(keyOf);
    int number = 0;
    for (Iterator<String> lines = text.lines().iterator(); lines.hasNext(); ) {
      number++;
      try {
        script.add(Word.all(lines.next()));
      } catch (UsageError mistake) {
        throw new UsageError("line " + number + ": " + mistake.getMessage());
      }
    }
    if (script.then.isEmpty() && script.otherwise.isEmpty()) {
      throw new UsageError("the transaction has no operation: put, del, get, list or count");
    }
    return new Txn(script.conditions, script.then, script.otherwise);
  }

  private void add(List<Word> words) {
    if (words.isEmpty()) {
      return;
    }
    Word first = words.get(0);
    List<Word> rest = words.subList(1, words.size());
    if (first.is("if")) {
      if (!then.isEmpty() || afterElse) {
        throw new UsageError("conditions must come before all operations");
      }
      conditions.add(condition(rest));
    } else if (first.is("else")) {
      if (afterElse || !rest.isEmpty() || conditions.isEmpty()) {
        throw new UsageError("'else' must be on its own line, at most once, and after an 'if'");
      }
      afterElse = true;
    } else {
      (afterElse ? otherwise : then).add(operation(first, rest));
    }
  }

  private Compare condition(List<Word> words) {
    String form = "expected 'if KEY = VALUE', 'if KEY index = N' or 'if KEY absent'";
    int count = words.size();
    if (count < 2 || count > 4) {
      throw new UsageError(form);
    }
    String key = keyOf.apply(operand(words.get(0)));
    if (count == 2) {
      if (words.get(1).is("absent")) {
        return Compare.absent(key);
      }
      if (words.get(1).is("exists")) {
        return Compare.exists(key);
      }
      throw new UsageError(form);
    }
    Relation relation = RELATIONS.get(words.get(count - 2).text());
    String expected = words.get(count - 1).text();
    if (relation == null) {
      throw new UsageError(form);
    }
    if (count == 3) {
      return Compare.value(key, relation, KvValue.of(expected));
    }
    Property property = NUMBERS.get(words.get(1).text());
    if (property == null) {
      throw new UsageError(
          "unknown property '" + words.get(1).text() + "': use index, version, created or lease");
    }
    return Compare.number(KeyRange.key(key), property, relation, number(expected));
  }

  private TxnOperation operation(Word name, List<Word> words) {
    return switch (name.isQuoted() ? "" : name.text()) {
      case "put" -> put(words);
      case "del" -> {
        boolean isPrefix = !words.isEmpty() && words.get(0).is("--prefix");
        String keys = only(isPrefix ? words.subList(1, words.size()) : words, "del", "a key");
        yield TxnOperation.delete(isPrefix ? KeyRange.prefix(keys) : KeyRange.key(keys));
      }
      case "get" -> TxnOperation.get(only(words, "get", "a key"));
      case "list" -> TxnOperation.list(KeyRange.prefix(only(words, "list", "a prefix")));
      case "count" -> {
        TxnOperation.Read list =
            TxnOperation.list(KeyRange.prefix(only(words, "count", "a prefix")));
        yield new TxnOperation.Read(
            list.keys(), 0, list.order(), TxnOperation.Content.COUNT, list.atIndex());
      }
      default ->
          throw new UsageError(
              "unknown keyword '" + name.text() + "': use if, else, put, del, get, list or count");
    };
  }

  private TxnOperation.Put put(List<Word> words) {
    if (words.size() != 2 && words.size() != 4) {
      throw new UsageError("put requires a key and a value; quote arguments that contain spaces");
    }
    TxnOperation.Put put =
        TxnOperation.put(keyOf.apply(operand(words.get(0))), operand(words.get(1)));
    if (words.size() == 2) {
      return put;
    }
    String value = words.get(3).text();
    if (words.get(2).is("--lease")) {
      return put.underLease(number(value));
    }
    if (!words.get(2).is("--ttl")) {
      throw new UsageError("only --ttl TIME or --lease ID may follow the value");
    }
    return put.withTtl(DurationText.parse(value));
  }

  private String only(List<Word> words, String operation, String what) {
    if (words.size() != 1) {
      throw new UsageError(
          operation + " requires " + what + "; quote arguments that contain spaces");
    }
    return keyOf.apply(operand(words.get(0)));
  }

  /** Returns a key or value. An option in its place is a mistake, as on the command line. */
  private static String operand(Word word) {
    if (!word.isQuoted() && word.text().matches("--[a-z].*")) {
      throw new UsageError(
          "unexpected option '" + word.text() + "': quote it if it is a key or a value");
    }
    return word.text();
  }

  private static long number(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException notANumber) {
      throw new UsageError("invalid number '" + text + "'");
    }
  }
}
