package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import raftkv.proto.etcd.WatchRequest;

/**
 * Generates programs with authentication: random callers make the calls of an ordinary program,
 * while users, roles and permissions change. Watches begin after the last change, because etcd does
 * not check a running watch again.
 */
final class UserGenerator {
  /** Above the numbers of the ordinary program. */
  private static final int FIRST_STEP = 100;

  private static final List<String> USERS = List.of("ann", "bob");
  private static final List<String> ROLES = List.of("one", "two");
  private static final List<String> TYPES = List.of("READ", "WRITE", "READWRITE", "READWRITE");
  private static final String LOGIN = "Authenticate name: 'USER' password: 'secret'";
  private static final String GRANT =
      "RoleGrantPermission name: 'ROLE' perm { permType: TYPE NEW_RANGE }";

  private static final List<String> CHANGES =
      List.of(
          GRANT,
          GRANT,
          GRANT,
          "RoleGrantPermission name: 'ROLE' perm { permType: TYPE OLD_RANGE }",
          "RoleGrantPermission name: 'ROLE'",
          "RoleRevokePermission role: 'ROLE' OLD_RANGE",
          "RoleRevokePermission role: 'ROLE' OLD_RANGE",
          "RoleAdd name: 'ROLE'",
          "RoleDelete role: 'ROLE'",
          "RoleGet role: 'ROLE'",
          "RoleGet role: 'ROLE'",
          "RoleList",
          "UserAdd name: 'USER' password: 'secret'",
          "UserAdd name: 'USER' options { no_password: true }",
          "UserDelete name: 'USER'",
          "UserChangePassword name: 'USER' password: 'other'",
          "UserGrantRole user: 'USER' role: 'ROLE'",
          "UserGrantRole user: 'USER' role: 'ROLE'",
          "UserRevokeRole name: 'USER' role: 'ROLE'",
          "UserGet name: 'USER'",
          "UserGet name: 'USER'",
          "UserList",
          LOGIN,
          "Authenticate name: 'USER' password: 'other'",
          "UserDelete name: 'root'",
          "UserRevokeRole name: 'root' role: 'root'",
          "AuthStatus",
          "AuthEnable",
          "AuthDisable");

  private final Random random;
  private final List<Step> steps = new ArrayList<>();
  private final List<String> granted = new ArrayList<>(List.of("key: 'never'"));

  private UserGenerator(long seed) {
    random = new Random(seed * 0xC2B2AE3D27D4EB4FL);
  }

  /** Returns the program of a seed, always the same one. */
  static Program generate(long seed) {
    return new UserGenerator(seed).around(ProgramGenerator.generateAlone(seed).steps());
  }

  private Program around(List<Step> ordinary) {
    setUp();
    for (int i = 0; i < ordinary.size(); i++) {
      Step step = ordinary.get(i);
      boolean mayChange = i < ordinary.size() * 2 / 3;
      if (mayChange && chance(50)) {
        become(chance(70) ? Callers.ROOT : anyCaller());
        add(any(CHANGES));
      }
      if (!mayChange || !(step.request() instanceof WatchRequest)) {
        become(anyCaller());
        steps.add(step);
      }
    }
    return new Program(List.copyOf(steps), true);
  }

  private void setUp() {
    addUser(Callers.ROOT);
    add("UserGrantRole user: 'root' role: 'root'");
    for (String role : ROLES) {
      add("RoleAdd name: '" + role + "'");
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        add(GRANT.replace("ROLE", role));
      }
    }
    for (String user : USERS) {
      addUser(user);
      ROLES.stream()
          .filter(role -> chance(75))
          .forEach(role -> add("UserGrantRole user: '" + user + "' role: '" + role + "'"));
    }
    add("AuthEnable");
    add(LOGIN.replace("USER", Callers.ROOT));
    USERS.forEach(user -> add(LOGIN.replace("USER", user)));
  }

  private void addUser(String name) {
    add("UserAdd name: '" + name + "' password: 'secret'");
  }

  private void become(String caller) {
    add(Step.AS + " name: '" + caller + "'");
  }

  private String anyCaller() {
    if (chance(6)) {
      return any(List.of("", Callers.FORGER));
    }
    return chance(20) ? Callers.ROOT : any(USERS);
  }

  private void add(String template) {
    String odd = template.startsWith("Authenticate") || chance(50) ? "nobody" : "";
    String text =
        template
            .replace("'USER'", "'" + (chance(90) ? any(USERS) : odd) + "'")
            .replace("'ROLE'", "'" + (chance(80) ? any(ROLES) : any(List.of("", "root"))) + "'")
            .replace(" TYPE ", " " + any(TYPES) + " ")
            .replace("OLD_RANGE", any(granted));
    if (text.contains("NEW_RANGE")) {
      granted.add(newRange());
      text = text.replace("NEW_RANGE", granted.getLast());
    }
    steps.add(Step.parse(FIRST_STEP + steps.size() + " " + text.replace('\'', '"')));
  }

  /** Often wide, so that requests are permitted. Some ranges are empty or reversed. */
  private String newRange() {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    ByteString key = chance(35) ? zero : any(ProgramGenerator.KEYS);
    ByteString end = chance(25) ? zero : any(ProgramGenerator.ENDS);
    return "key: '%s' range_end: '%s'"
        .formatted(
            chance(2) ? "" : TextFormat.escapeBytes(key),
            chance(20) ? "" : TextFormat.escapeBytes(end));
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }
}
