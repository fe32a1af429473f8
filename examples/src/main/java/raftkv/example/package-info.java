/** A Spring Boot application with live configuration and a job that runs on one instance only. */
@NullMarked
package raftkv.example;

import org.jspecify.annotations.NullMarked;
