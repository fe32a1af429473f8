/**
 * Scripts for three production nodes without clients. Some run on overloaded machines (ADR 43),
 * whose processes pause again and again, and check which node leads. The others play a sequence of
 * faults that random seeds rarely produce.
 */
@NullMarked
package raftkv.simulation.busy;

import org.jspecify.annotations.NullMarked;
