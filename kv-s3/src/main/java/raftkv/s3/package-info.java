/**
 * {@code ObjectStore} for S3 and compatible servers. The only package that knows the AWS SDK, and
 * no other refers to it: {@code ObjectStore.openS3} loads it (ADR 122).
 */
@NullMarked
package raftkv.s3;

import org.jspecify.annotations.NullMarked;
