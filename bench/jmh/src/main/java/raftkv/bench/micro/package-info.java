/** Microbenchmarks whose figures the manual publishes. {@code bench/jmh.sh} runs them. */
@NullMarked
package raftkv.bench.micro;

import org.jspecify.annotations.NullMarked;
