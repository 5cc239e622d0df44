package bowline;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

/** The options of a subscription. The library checks them when it subscribes. */
public final class SubscribeOptions {
    private static final int STRUCT_BYTES = 72;
    private static final int FROM_FIRST = 1;
    private static final int FROM_TIME = 2;

    /** What happens to a subscriber whose next message is no longer in the publisher's memory. */
    public enum Behind {
        /** It is served from the journal. Without a journal, this is the same as {@link #GAP}. */
        REPLAY,
        /** It gets a gap event, and continues with the next message to be published. */
        GAP,
        /** Like {@link #GAP}, but it also gets the newest missed message of each key. */
        LATEST
    }

    private int from;
    private long sinceNanos;
    private Behind whenBehind = Behind.REPLAY;
    private List<TopicPosition> positions = List.of();
    private long[] keys;
    private boolean initialValues;
    private long conflateAfterNanos;

    /** Begins with the defaults: all messages, from the next one to be published. */
    public SubscribeOptions() {
    }

    /** Starts at the oldest message that is still kept. */
    public SubscribeOptions fromFirst() {
        from = FROM_FIRST;
        sinceNanos = 0;
        return this;
    }

    /** Starts at the first message of the journal that was sent at or after this time. */
    public SubscribeOptions fromTime(Instant time) {
        from = FROM_TIME;
        sinceNanos = Times.nanos(time);
        return this;
    }

    /** Resumes these topics where {@link Subscription#positions()} has left them. */
    public SubscribeOptions positions(List<TopicPosition> stored) {
        positions = List.copyOf(stored);
        return this;
    }

    /** Sets what happens when the subscriber falls behind. The default is {@link Behind#REPLAY}. */
    public SubscribeOptions whenBehind(Behind behind) {
        whenBehind = Objects.requireNonNull(behind);
        return this;
    }

    /** Delivers only the messages with one of these keys, or without a key. The list may be empty. */
    public SubscribeOptions keys(long... selected) {
        keys = selected.clone();
        return this;
    }

    /** Begins each key with its newest earlier message. */
    public SubscribeOptions initialValues(boolean on) {
        initialValues = on;
        return this;
    }

    /** Once a message has waited this long, drops the waiting ones that a newer one with the same key replaces. */
    public SubscribeOptions conflateAfter(Duration lag) {
        conflateAfterNanos = Times.signedNanos(lag);
        return this;
    }

    long toStruct(Arena arena) {
        final long address = arena.struct(STRUCT_BYTES);
        Struct.sized(address).putInt(from).putInt(whenBehind.ordinal())
            .putLong(TopicPosition.toStructs(positions, arena)).putLong(positions.size()).putLong(sinceNanos)
            .putLong(keys == null ? 0 : arena.longs(keys)).putLong(keys == null ? 0 : keys.length)
            .putFlag(keys != null).putFlag(initialValues).putLong(conflateAfterNanos);
        return address;
    }
}
