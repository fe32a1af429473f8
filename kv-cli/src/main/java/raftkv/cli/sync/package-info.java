/**
 * {@code kv-cli sync}, and the readers of its sources (ADR 140).
 *
 * <pre>
 * file   → SourceText → EnvReader, LineFormats, StoreExports ─┐
 *                     → JsonTree, YamlTree → Tree → Merge ────┼→ Source → RevertPlan
 * folder → FolderReader ──────────────────────────────────────┘
 * </pre>
 *
 * <p>A reader refuses what it cannot be sure of, and knows nothing of the cluster. The whole source
 * is read before anything is planned.
 */
@NullMarked
package raftkv.cli.sync;

import org.jspecify.annotations.NullMarked;
