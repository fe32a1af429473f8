/**
 * Clients that put a cluster under pressure through either API, and a bystander that must not
 * notice. {@code bench/bystander.sh} measures the bystander's latency; the limits suite in {@code
 * e2e} asserts that its requests succeed. Nothing here retries, so every failure is visible.
 */
@NullMarked
package raftkv.bench.pressure;

import org.jspecify.annotations.NullMarked;
