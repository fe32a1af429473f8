package raftkv.state;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;

/** Reads ranges in the simplest way: it copies, filters, sorts and cuts. */
final class Reference {
  private Reference() {}

  static RangeResult range(NavigableMap<byte[], KvEntry> state, RangeQuery query) {
    List<KvEntry> within = new ArrayList<>();
    for (KvEntry entry : state.values()) {
      if (query.range().contains(entry.keyArray())) {
        within.add(entry);
      }
    }
    long count = within.size();
    if (query.content() == RangeQuery.Content.COUNT) {
      return new RangeResult(List.of(), count, false);
    }
    within.removeIf(entry -> !query.filter().accepts(entry));
    Comparator<KvEntry> order =
        switch (query.order().by()) {
          case KEY -> Comparator.comparing(KvEntry::keyText);
          case VERSION -> Comparator.comparingLong(KvEntry::version);
          case CREATE_INDEX -> Comparator.comparingLong(KvEntry::createIndex);
          case MOD_INDEX -> Comparator.comparingLong(KvEntry::modIndex);
          case VALUE -> Comparator.comparing(entry -> entry.value().text());
        };
    within.sort(query.order().descending() ? Collections.reverseOrder(order) : order);
    boolean more = query.limit() > 0 && within.size() > query.limit();
    return new RangeResult(more ? within.subList(0, (int) query.limit()) : within, count, more);
  }
}
