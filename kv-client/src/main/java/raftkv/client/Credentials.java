package raftkv.client;

import java.util.function.Supplier;

/**
 * A user name and the source of its password.
 *
 * @param isFixed whether the source always returns the same password
 */
record Credentials(String user, Supplier<String> password, boolean isFixed) {}
