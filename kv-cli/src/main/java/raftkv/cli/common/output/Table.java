package raftkv.cli.common.output;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A text table. Each column is as wide as its widest cell, and hidden characters are escaped. */
public final class Table {
  private final List<String[]> rows = new ArrayList<>();

  public Table(String... titles) {
    rows.add(titles);
  }

  public Table row(String... cells) {
    rows.add(Arrays.stream(cells).map(Escapes::visible).toArray(String[]::new));
    return this;
  }

  @Override
  public String toString() {
    int columns = rows.get(0).length;
    StringBuilder text = new StringBuilder();
    int[] widths = new int[columns];
    for (String[] row : rows) {
      for (int i = 0; i < columns; i++) {
        widths[i] = Math.max(widths[i], row[i].length());
      }
    }
    for (String[] row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < columns; i++) {
        line.append(row[i]).append(" ".repeat(widths[i] - row[i].length() + 2));
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
    return text.substring(0, text.length() - 1);
  }
}
