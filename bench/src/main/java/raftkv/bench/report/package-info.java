/**
 * What is made of results: lines of JSON, and tables in Markdown. Nothing here measures, and
 * nothing here knows a figure that is not in a file.
 */
@NullMarked
package raftkv.bench.report;

import org.jspecify.annotations.NullMarked;
