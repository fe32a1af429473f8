package raftkv.client;

import java.util.function.Supplier;

/** A user name and the source of its password. */
record Credentials(String user, Supplier<String> password) {}
