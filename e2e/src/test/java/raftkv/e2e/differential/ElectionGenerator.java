package raftkv.e2e.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Generates programs in which three leases compete for one name, as an election and as a lock.
 * Candidates also lose their keys and leases, and use leader keys that are no longer valid.
 */
final class ElectionGenerator {
  private static final int LEASES = 3;
  private static final String LEADER =
      "leader { name: 'e' key: 'e/LEASE' rev: JOINED lease: LEASE }";
  private static final String GRANT = "LeaseGrant TTL: 600 ID: LEASE";
  private static final String CAMPAIGN = "Campaign name: 'e' lease: LEASE value: 'VALUE'";
  private static final String LOCK = "Lock name: 'e' lease: LEASE";
  private static final String PROCLAIM = "Proclaim " + LEADER + " value: 'VALUE'";

  /** Joins the line as etcd's client library does, without a call that waits. */
  private static final String ENQUEUE = "Put key: 'e/LEASE' lease: LEASE value: 'VALUE'";

  private static final Set<String> JOINING = Set.of(CAMPAIGN, LOCK, ENQUEUE);
  private static final List<String> STEPS =
      List.of(
          CAMPAIGN,
          CAMPAIGN,
          CAMPAIGN,
          LOCK,
          ENQUEUE,
          PROCLAIM,
          PROCLAIM,
          PROCLAIM,
          GRANT,
          "Resign " + LEADER,
          "Unlock key: 'e/LEASE'",
          "LeaseRevoke ID: LEASE",
          "Leader name: 'e'",
          "Observe name: 'e'",
          "Range key: 'e/' range_end: 'e0'");
  private static final List<String> VALUES = List.of("", "1", "2", "<70000 bytes>");

  private ElectionGenerator() {}

  static Program generate(Random random) {
    List<Step> steps = new ArrayList<>();
    int[] joinedAt = new int[LEASES + 1];
    int length = 10 + random.nextInt(21);
    for (int number = 1; number <= length; number++) {
      int lease = number <= LEASES ? number : 1 + random.nextInt(LEASES);
      String template = number <= LEASES ? GRANT : STEPS.get(random.nextInt(STEPS.size()));
      if (JOINING.contains(template) && (joinedAt[lease] == 0 || random.nextBoolean())) {
        joinedAt[lease] = number;
      }
      String text =
          template
              .replace("LEASE", "lease" + lease)
              .replace("JOINED", "r" + joinedAt[lease])
              .replace("VALUE", VALUES.get(random.nextInt(VALUES.size())))
              .replace('\'', '"');
      steps.add(Step.parse(number + " " + text));
    }
    return new Program(List.copyOf(steps), true);
  }
}
