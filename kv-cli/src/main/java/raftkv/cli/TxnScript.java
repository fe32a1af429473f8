package raftkv.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.TextLines;
import raftkv.cli.common.options.DurationText;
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

  private static final Pattern OPTION_WITH_VALUE =
      Pattern.compile("(--[a-z-]+)=(.+)", Pattern.DOTALL);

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
  static Txn parse(TextLines lines, UnaryOperator<String> keyOf) throws IOException {
    TxnScript script = new TxnScript(keyOf);
    for (byte[] line = lines.next(); line != null; line = lines.next()) {
      String text = lines.text(line, lines.number());
      try {
        script.add(Word.all(text));
      } catch (UsageError mistake) {
        throw lines.mistake(lines.number(), String.valueOf(mistake.getMessage()));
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
    List<Word> arguments =
        words.stream()
            .filter(word -> !first.is("if") || !RELATIONS.containsKey(word.text()))
            .toList();
    ForeignSyntax.check(arguments, first.is("del"));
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
      (afterElse ? otherwise : then).add(operation(first, withOptionsSplit(rest)));
    }
  }

  /** Turns {@code --option=value} into two words. An empty value is probably a mistake. */
  private static List<Word> withOptionsSplit(List<Word> words) {
    List<Word> split = new ArrayList<>();
    for (Word word : words) {
      Matcher option = OPTION_WITH_VALUE.matcher(word.text());
      if (!word.isQuoted() && option.matches()) {
        split.add(Word.bare(option.group(1)));
        split.add(new Word(option.group(2), true, true));
      } else {
        split.add(word);
      }
    }
    return split;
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

  /** As on the command line, the option may stand before, between or after the arguments. */
  private TxnOperation.Put put(List<Word> words) {
    List<String> operands = new ArrayList<>();
    List<UnaryOperator<TxnOperation.Put>> lifetimes = new ArrayList<>();
    for (Iterator<Word> rest = words.iterator(); rest.hasNext(); ) {
      Word word = rest.next();
      if (word.is("--ttl") && rest.hasNext()) {
        Duration ttl = DurationText.parse(rest.next().text());
        lifetimes.add(put -> put.withTtl(ttl));
      } else if (word.is("--lease") && rest.hasNext()) {
        long lease = number(rest.next().text());
        lifetimes.add(put -> put.underLease(lease));
      } else {
        operands.add(operand(word));
      }
    }
    if (operands.size() != 2) {
      throw new UsageError("put requires a key and a value; quote arguments that contain spaces");
    }
    if (lifetimes.size() > 1) {
      throw new UsageError("put takes only one --ttl TIME or --lease ID");
    }
    TxnOperation.Put put = TxnOperation.put(keyOf.apply(operands.get(0)), operands.get(1));
    return lifetimes.isEmpty() ? put : lifetimes.get(0).apply(put);
  }

  private String only(List<Word> words, String operation, String what) {
    List<String> operands = words.stream().map(TxnScript::operand).toList();
    if (operands.size() != 1) {
      throw new UsageError(
          operation + " requires " + what + "; quote arguments that contain spaces");
    }
    return keyOf.apply(operands.get(0));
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
