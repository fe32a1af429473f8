/** Percentiles. Nothing here measures. */
@NullMarked
package raftkv.bench.report;

import org.jspecify.annotations.NullMarked;
