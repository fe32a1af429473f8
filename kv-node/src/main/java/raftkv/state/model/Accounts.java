package raftkv.state.model;

import raftkv.raft.Bytes;

/**
 * Gives a command access to users, roles and token keys while it is applied. A method that throws
 * has changed nothing.
 */
public interface Accounts {
  void enable(Bytes tokenSecret, long index) throws Rejection;

  void disable(long index);

  void addUser(String name, Bytes passwordHash, long index) throws Rejection;

  void deleteUser(String name, long index) throws Rejection;

  void changePassword(String name, Bytes passwordHash, long index) throws Rejection;

  void grantRole(String user, String role, long index) throws Rejection;

  void revokeRole(String user, String role, long index) throws Rejection;

  void addRole(String name, long index) throws Rejection;

  void deleteRole(String name, long index) throws Rejection;

  void grantPermission(String role, Permission permission, long index) throws Rejection;

  void revokePermission(String role, Bytes key, Bytes rangeEnd, long index) throws Rejection;

  /** Does nothing unless authentication is on and the current key was set at {@code replaced}. */
  void rotateTokenKey(long replaced, Bytes tokenSecret, long index);
}
