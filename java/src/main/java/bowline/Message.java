package bowline;

import java.nio.LongBuffer;
import java.util.function.LongBinaryOperator;

/** A received message, whose bytes are still where they have arrived. It is valid until its handler returns. */
public final class Message extends Payload {
    // Offsets in a bowline_message.
    private static final int PEER = 8;
    private static final int NUMBER = 16;
    private static final int DATA = 24;
    private static final int LENGTH = 32;
    private static final int NAME_BYTES = 64;

    private final Engine engine;
    private final LongBuffer items;
    private final long itemsAddress;
    private Request request;
    private int struct;  // the index in `items` at which the bowline_message begins

    Message(Engine engine, LongBuffer items, long itemsAddress) {
        super(engine.owner);
        this.engine = engine;
        this.items = items;
        this.itemsAddress = itemsAddress;
    }

    void moveTo(int index) {
        struct = index;
        open(field(DATA), (int) field(LENGTH));
    }

    void end() {
        invalidate();
        if (request != null) {
            request.invalidate();
        }
    }

    private long field(int offset) {
        return items.get(struct + offset / Long.BYTES);
    }

    @Override
    String lifetime() {
        return "a message is valid only inside its handler: copy what you need there, for example with toByteArray()";
    }

    long handle() {
        check();
        return itemsAddress + (long) struct * Long.BYTES;
    }

    /** Makes a call that writes a number to its last argument. */
    private long fetch(LongBinaryOperator call) {
        final long message = handle();
        final long result = engine.scratch(Long.BYTES);
        call.applyAsLong(message, result);
        return Memory.getLong(result);
    }

    /** Returns the sender, or the publisher of the topic. */
    public Peer peer() {
        check();
        return engine.peerAt(field(PEER));
    }

    /** Returns the number in the sender's stream or in the topic log, counted from 1. */
    public long number() {
        check();
        return field(NUMBER);
    }

    /** Returns the request that this message is, without its header, or null if it is an ordinary message. */
    public Request request() {
        final long message = handle();
        final long body = engine.scratch(3 * Long.BYTES);  // a bowline_piece, and then the id
        Native.check(Native.messageRequest(message, body + 2 * Long.BYTES, body));
        final long id = Memory.getLong(body + 2 * Long.BYTES);
        if (id == 0) {
            return null;
        }
        request = request != null ? request : new Request(engine.owner);
        return request.moveTo(peer(), id, Memory.getLong(body), (int) Memory.getLong(body + Long.BYTES));
    }

    /** Returns the name of the topic, or null for a unicast message. */
    public String topic() {
        return engine.topicAt(Native.messageTopic(handle()));
    }

    /** Returns the {@link Subscription#id()} of the earliest subscription that matches the topic, or 0. */
    public long subscriptionId() {
        return Native.messageSubscription(handle());
    }

    /** Returns the epoch of the topic log, or 0 for a unicast message. */
    public long epoch() {
        return Native.messageEpoch(handle());
    }

    /** Returns whether the message has a key. */
    public boolean hasKey() {
        return Native.messageKey(handle(), 0) != 0;
    }

    /** Returns the message key, or 0 if there is none. */
    public long key() {
        return fetch(Native::messageKey);
    }

    /** Returns whether this is the newest message of its key from before this node began to read that key. */
    public boolean isInitialValue() {
        return Native.messageIsInitialValue(handle()) != 0;
    }

    /** Returns whether this is the last message of its key. See {@link Publisher#retireKey}. */
    public boolean retiresKey() {
        return Native.messageRetiresKey(handle()) != 0;
    }

    /** Returns when the message was sent, in nanoseconds since 1970, or 0 if the topic has no timestamps. */
    public long sendTimeNanos() {
        return fetch(Native::messageSendTime);
    }

    /** Returns when the message arrived, in nanoseconds since 1970, or 0 without the setting arrival_times. */
    public long arrivalTimeNanos() {
        return fetch(Native::messageArrivalTime);
    }

    /** Returns the node that submitted this message to a replicated topic, or null. Only a new name allocates. */
    public String submitter() {
        final long message = handle();
        final long name = engine.scratch(NAME_BYTES);
        return Native.messageSubmitter(message, name) == 0 ? null : engine.submitters.at(name, Memory.textLength(name));
    }

    /** Returns the number that the submitter has given the message, or 0. */
    public long submissionNumber() {
        return Native.messageSubmitter(handle(), 0);
    }

    /**
     * Returns when the submitter has sent the message, by its own clock and in nanoseconds since 1970. It is 0 unless
     * the submitter has timestamps or an expiry.
     */
    public long submissionTimeNanos() {
        return fetch(Native::messageSubmissionTime);
    }
}
