/** What checkers report: violations and event counts. */
@NullMarked
package raftkv.simulation.findings;

import org.jspecify.annotations.NullMarked;
