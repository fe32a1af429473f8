/**
 * Attributes load and space to clients and prefixes: the slow-request log, and the figures of
 * {@code kv-cli top} and {@code kv-cli usage}. It only observes, and never sees a value.
 */
@NullMarked
package raftkv.service.activity;

import org.jspecify.annotations.NullMarked;
