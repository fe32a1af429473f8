package raftkv.bench.load;

/**
 * The failure of an operation.
 *
 * @param reason the text for the report, equal for all failures of one kind
 */
public record Failure(String reason) {}
