/**
 * {@code kv-cli history}, {@code revert} and {@code compact}. The key browser shares {@code
 * Timeline}, {@code Changes}, {@code Diff}, {@code RevertPlan} and {@code Revert}, which print
 * nothing and ask nothing. {@code sync} shares the last two, and {@code PlanRun} around them.
 */
@NullMarked
package raftkv.cli.undo;

import org.jspecify.annotations.NullMarked;
