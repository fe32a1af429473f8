/**
 * The classes that all parts of a node share: its context, the inbox, deadlines, and the checks of
 * process, disk and heap in each turn. All belong to the loop, except the inbox.
 */
@NullMarked
package raftkv.node.turn;

import org.jspecify.annotations.NullMarked;
