/** Percentiles, and tables in Markdown. Nothing here measures. */
@NullMarked
package raftkv.bench.report;

import org.jspecify.annotations.NullMarked;
