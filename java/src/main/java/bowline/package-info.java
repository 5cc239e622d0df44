/**
 * Reliable, ordered, exactly-once messages between nodes. Begin with {@link bowline.Engine}.
 *
 * <p>An engine, and its peers, publishers and subscriptions, belong to one thread. A call that fails throws a
 * {@link bowline.BowlineException}, also on the wrong thread and after {@code close}. Sending, claiming, polling,
 * requests and reading a journal allocate nothing on the heap for a message, because a {@link bowline.Payload} is
 * reused. Events and statuses are new objects. Keys and epochs are unsigned numbers in a {@code long}.
 */
package bowline;
