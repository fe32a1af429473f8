/**
 * Tests of the documentation.
 *
 * <p>{@link raftkv.e2e.docs.CitationsTest} checks that everything that comments and pages cite
 * exists. {@link raftkv.e2e.docs.ExamplesIT} runs the code blocks of the manual against real nodes.
 * {@link raftkv.e2e.docs.ManualTest} checks that every block is accounted for, and that every
 * command in the manual is valid. The other tests plant errors, to show that these are found.
 */
@NullMarked
package raftkv.e2e.docs;

import org.jspecify.annotations.NullMarked;
