/** What the starter's packages share. It is not API, and may change in any release. */
@NullMarked
package raftkv.spring.internal;

import org.jspecify.annotations.NullMarked;
