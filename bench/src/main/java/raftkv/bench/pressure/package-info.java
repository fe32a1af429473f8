/**
 * Clients that put a cluster under pressure through either API, and a bystander that must not
 * notice. The limits suite in {@code e2e} asserts that its requests succeed, and the benchmarks
 * fill their stores with these clients. Nothing here retries, so every failure is visible.
 */
@NullMarked
package raftkv.bench.pressure;

import org.jspecify.annotations.NullMarked;
