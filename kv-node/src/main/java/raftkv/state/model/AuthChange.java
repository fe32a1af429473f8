package raftkv.state.model;

import raftkv.raft.Bytes;

/**
 * A change of users, roles or token keys. Format: one byte for the kind, then the fields in order;
 * names and bytes begin with a length of four bytes. {@link Bytes} prints only its length, so no
 * {@code toString} here reveals a secret.
 */
public sealed interface AuthChange {
  /** The size of the secret of a token key. */
  int TOKEN_SECRET_BYTES = 32;

  void writeTo(ByteWriter writer);

  void applyTo(Accounts accounts, long index) throws Rejection;

  static AuthChange read(ByteReader reader) {
    int kind = reader.oneByte();
    return switch (kind) {
      case Enable.KIND -> new Enable(reader.sized());
      case Disable.KIND -> new Disable();
      case AddUser.KIND -> new AddUser(reader.text(), reader.sized());
      case DeleteUser.KIND -> new DeleteUser(reader.text());
      case ChangePassword.KIND -> new ChangePassword(reader.text(), reader.sized());
      case GrantRole.KIND -> new GrantRole(reader.text(), reader.text());
      case RevokeRole.KIND -> new RevokeRole(reader.text(), reader.text());
      case AddRole.KIND -> new AddRole(reader.text());
      case DeleteRole.KIND -> new DeleteRole(reader.text());
      case GrantPermission.KIND -> new GrantPermission(reader.text(), Permission.read(reader));
      case RevokePermission.KIND ->
          new RevokePermission(reader.text(), reader.sized(), reader.sized());
      case RotateTokenKey.KIND -> new RotateTokenKey(reader.eightBytes(), reader.sized());
      default -> throw MalformedInput.newer("kind of auth change", kind, RotateTokenKey.KIND);
    };
  }

  private static void checkSecret(Bytes secret) {
    MalformedInput.unless(secret.length() == TOKEN_SECRET_BYTES, "a token key has the wrong size");
  }

  /** Turns authentication on, with a new token key. Does nothing if it is on. */
  record Enable(Bytes tokenSecret) implements AuthChange {
    private static final int KIND = 1;

    /** Checks the secret. */
    public Enable {
      checkSecret(tokenSecret);
    }

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).sized(tokenSecret);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.enable(tokenSecret, index);
    }
  }

  /** Turns authentication off and drops the token keys. Users and roles stay. */
  record Disable() implements AuthChange {
    private static final int KIND = 2;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND);
    }

    @Override
    public void applyTo(Accounts accounts, long index) {
      accounts.disable(index);
    }
  }

  /** Adds a user without roles. An empty hash means that the user has no password. */
  record AddUser(String name, Bytes passwordHash) implements AuthChange {
    private static final int KIND = 3;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(name).sized(passwordHash);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.addUser(name, passwordHash, index);
    }
  }

  /** Deletes a user. */
  record DeleteUser(String name) implements AuthChange {
    private static final int KIND = 4;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(name);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.deleteUser(name, index);
    }
  }

  /** Invalidates the user's tokens. As in etcd, a user without a password does not get one. */
  record ChangePassword(String name, Bytes passwordHash) implements AuthChange {
    private static final int KIND = 5;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(name).sized(passwordHash);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.changePassword(name, passwordHash, index);
    }
  }

  /** Gives a user a role. */
  record GrantRole(String user, String role) implements AuthChange {
    private static final int KIND = 6;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(user).text(role);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.grantRole(user, role, index);
    }
  }

  /** Takes a role from a user. */
  record RevokeRole(String user, String role) implements AuthChange {
    private static final int KIND = 7;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(user).text(role);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.revokeRole(user, role, index);
    }
  }

  /** Adds a role without permissions. */
  record AddRole(String name) implements AuthChange {
    private static final int KIND = 8;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(name);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.addRole(name, index);
    }
  }

  /** Deletes a role and takes it from all users. */
  record DeleteRole(String name) implements AuthChange {
    private static final int KIND = 9;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(name);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.deleteRole(name, index);
    }
  }

  /** Adds a permission to a role, or replaces the one with the same range. */
  record GrantPermission(String role, Permission permission) implements AuthChange {
    private static final int KIND = 10;

    @Override
    public void writeTo(ByteWriter writer) {
      permission.writeTo(writer.oneByte(KIND).text(role));
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.grantPermission(role, permission, index);
    }
  }

  /** Removes the permission with exactly this range. */
  record RevokePermission(String role, Bytes key, Bytes rangeEnd) implements AuthChange {
    private static final int KIND = 11;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).text(role).sized(key).sized(rangeEnd);
    }

    @Override
    public void applyTo(Accounts accounts, long index) throws Rejection {
      accounts.revokePermission(role, key, rangeEnd, index);
    }
  }

  /**
   * Replaces the token key that was set at an index; 0 if there is none. Only the leader proposes
   * it.
   */
  record RotateTokenKey(long replaced, Bytes tokenSecret) implements AuthChange {
    private static final int KIND = 12;

    /** Checks the secret. */
    public RotateTokenKey {
      checkSecret(tokenSecret);
    }

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).eightBytes(replaced).sized(tokenSecret);
    }

    @Override
    public void applyTo(Accounts accounts, long index) {
      accounts.rotateTokenKey(replaced, tokenSecret, index);
    }
  }
}
