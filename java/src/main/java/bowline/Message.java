package bowline;

/** A received message. It is valid until its handler returns: copy what you need later. */
public final class Message extends Payload {
    private final Batch batch;

    Message(Batch batch) {
        this.batch = batch;
    }

    @Override
    String lifetime() {
        return "a message is valid only inside its handler: copy what you need there, for example with toByteArray()";
    }

    private Batch entry() {
        check();
        return batch;
    }

    /** Returns the sender, or the publisher of the topic. */
    public Peer peer() {
        return entry().peer();
    }

    /** Returns the number in the sender's stream or in the topic log, counted from 1. */
    public long number() {
        return entry().getLong(Batch.FIRST);
    }

    /** Returns the name of the topic, or null for a unicast message. */
    public String topic() {
        return entry().getName(Batch.TOPIC);
    }

    /** Returns the {@link Subscription#id()} of the earliest subscription that matches the topic, or 0. */
    public long subscriptionId() {
        return entry().getLong(Batch.SUBSCRIPTION);
    }

    /** Returns the epoch of the topic log, or 0 for a unicast message. */
    public long epoch() {
        return entry().getLong(Batch.EPOCH);
    }

    /** Returns whether the message has a key. */
    public boolean hasKey() {
        return (entry().getInt(Batch.FLAGS) & Batch.KEYED) != 0;
    }

    /** Returns the message key, or 0 if there is none. */
    public long key() {
        return entry().getLong(Batch.KEY);
    }

    /** Returns whether this is the newest message of its key from before this node began to read that key. */
    public boolean isInitialValue() {
        return (entry().getInt(Batch.FLAGS) & Batch.INITIAL_VALUE) != 0;
    }

    /** Returns when the message was sent, in nanoseconds since 1970, or 0 if the topic has no timestamps. */
    public long sendTimeNanos() {
        return entry().getLong(Batch.SEND_TIME);
    }

    /** Returns when the message arrived, in nanoseconds since 1970, or 0 without the setting arrival_times. */
    public long arrivalTimeNanos() {
        return entry().getLong(Batch.ARRIVAL_TIME);
    }

    /** Returns the node that submitted this message to a replicated topic, or null. */
    public String submitter() {
        return entry().getName(Batch.SUBMITTER);
    }

    /** Returns the number that the submitter has given the message, or 0. */
    public long submissionNumber() {
        return entry().getLong(Batch.SUBMISSION_NUMBER);
    }
}
