/** A target that is reached by etcd's JSON gateway, which both etcd and this system serve. */
@NullMarked
package raftkv.bench.http;

import org.jspecify.annotations.NullMarked;
