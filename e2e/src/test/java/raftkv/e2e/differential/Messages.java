package raftkv.e2e.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Text and changes of any protobuf message. */
final class Messages {
  /** Above this many elements, a shorter list is first looked for by halves. */
  private static final int FEW = 4;

  private Messages() {}

  /** What becomes of a field's value, or of an element of a repeated field. */
  interface Change {
    /** Returns the new value, or null to leave the value out. */
    @Nullable Object apply(FieldDescriptor field, Object value);
  }

  /** Returns the message in one line. */
  static String toText(Message message) {
    String text = TextFormat.printer().emittingSingleLine(true).printToString(message);
    return Name.show(text).strip();
  }

  /** Returns one line for each field, and for each element of a repeated field. */
  static List<String> toLines(Message message) {
    List<String> lines = new ArrayList<>();
    message
        .getAllFields()
        .forEach((field, value) -> {
          for (Object element : field.isRepeated() ? (List<?>) value : List.of(value)) {
            Message.Builder one = message.newBuilderForType();
            lines.add(toText(put(one, field, element).build()));
          }
        });
    return lines;
  }

  /** Reads what {@link #toText} wrote. */
  static Message parse(Message prototype, String text) {
    Message.Builder builder = prototype.newBuilderForType();
    try {
      TextFormat.getParser().merge(Name.hide(text), builder);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
    return builder.build();
  }

  /** Changes all values, those within a message before the message itself. */
  static Message rewrite(Message message, Change change) {
    Message.Builder builder = message.newBuilderForType();
    message
        .getAllFields()
        .forEach((field, value) -> {
          for (Object element : field.isRepeated() ? (List<?>) value : List.of(value)) {
            Object inner = element instanceof Message m ? rewrite(m, change) : element;
            Object changed = change.apply(field, inner);
            if (changed != null) {
              put(builder, field, changed);
            }
          }
        });
    return builder.build();
  }

  private static Message.Builder put(Message.Builder builder, FieldDescriptor field, Object value) {
    return field.isRepeated()
        ? builder.addRepeatedField(field, value)
        : builder.setField(field, value);
  }

  /** Returns all messages that lack one value of this one, the shortest first. */
  static List<Message> simpler(Message message) {
    List<Message> simpler = new ArrayList<>();
    for (Map.Entry<FieldDescriptor, Object> entry : message.getAllFields().entrySet()) {
      FieldDescriptor field = entry.getKey();
      simpler.add(message.toBuilder().clearField(field).build());
      if (field.isRepeated()) {
        simpler.addAll(shorter(message, field, (List<?>) entry.getValue()));
      } else if (entry.getValue() instanceof Message inner) {
        for (Message less : simpler(inner)) {
          simpler.add(message.toBuilder().setField(field, less).build());
        }
      }
    }
    return simpler;
  }

  private static List<Message> shorter(Message message, FieldDescriptor field, List<?> elements) {
    List<Message> shorter = new ArrayList<>();
    int half = elements.size() / 2;
    if (elements.size() > FEW) {
      shorter.add(with(message, field, elements.subList(0, half)));
      shorter.add(with(message, field, elements.subList(half, elements.size())));
    }
    for (int i = 0; i < elements.size(); i++) {
      List<Object> rest = new ArrayList<>(elements);
      Object removed = rest.remove(i);
      shorter.add(with(message, field, rest));
      if (removed instanceof Message inner) {
        for (Message less : simpler(inner)) {
          rest.add(i, less);
          shorter.add(with(message, field, rest));
          rest.remove(i);
        }
      }
    }
    return shorter;
  }

  private static Message with(Message message, FieldDescriptor field, List<?> elements) {
    return message.toBuilder().setField(field, elements).build();
  }
}
