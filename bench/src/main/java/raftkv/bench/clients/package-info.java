/**
 * Applications on kv-client and jetcd that report what they see while a node fails. {@code
 * bench/cloud/applications.py} drives them, and describes their commands and output. {@code
 * Features} times single calls.
 */
@NullMarked
package raftkv.bench.clients;

import org.jspecify.annotations.NullMarked;
