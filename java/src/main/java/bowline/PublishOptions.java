package bowline;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** The options of a topic. The library checks them when the topic is opened. A number that is 0 selects the default. */
public final class PublishOptions {
    private static final int STRUCT_BYTES = 96;

    private int historyBytes;
    private List<String> holdFor = List.of();
    private long holdLimitNanos;
    private boolean holdForAll;
    private int keysMax;
    private int keyedMessageMax;
    private int subscribersMax;
    private boolean deliverSynced;
    private boolean timestamps;
    private boolean restoreLatest;
    private boolean submit;
    private long expireAfterNanos;
    private String service = "";

    /** Begins with the defaults. */
    public PublishOptions() {
    }

    /** Sets the size of the topic log, a power of two from 64 KiB to 1 GiB. The default is 16 MiB. */
    public PublishOptions historyBytes(int bytes) {
        historyBytes = bytes;
        return this;
    }

    /** Names the subscribers that apply back-pressure instead of missing messages. */
    public PublishOptions holdFor(String... subscribers) {
        holdFor = List.of(subscribers);
        return this;
    }

    /** Lets every subscriber apply back-pressure. */
    public PublishOptions holdForAll(boolean on) {
        holdForAll = on;
        return this;
    }

    /** Sets how long such a subscriber may block the publisher, or be down. The default is 10 s. */
    public PublishOptions holdLimit(Duration limit) {
        holdLimitNanos = Times.signedNanos(limit);
        return this;
    }

    /** Sets the most distinct message keys. The default is 4,096. */
    public PublishOptions keysMax(int count) {
        keysMax = count;
        return this;
    }

    /** Sets the largest size of a message with a key. The default is 1,024 bytes. */
    public PublishOptions keyedMessageMax(int bytes) {
        keyedMessageMax = bytes;
        return this;
    }

    /** Sets the most subscribers. The default is 1,024. */
    public PublishOptions subscribersMax(int count) {
        subscribersMax = count;
        return this;
    }

    /** Gives subscribers a message only after the journal has synced it. */
    public PublishOptions deliverSynced(boolean on) {
        deliverSynced = on;
        return this;
    }

    /** Lets each message carry the time at which it was sent. */
    public PublishOptions timestamps(boolean on) {
        timestamps = on;
        return this;
    }

    /** Reads the whole journal to find the newest message of each key. */
    public PublishOptions restoreLatest(boolean on) {
        restoreLatest = on;
        return this;
    }

    /** Submits to the replicated topic of that name, instead of publishing one's own. */
    public PublishOptions submit(boolean on) {
        submit = on;
        return this;
    }

    /** With submit: no leader puts a message in order later than this after it was sent. Zero means no limit. */
    public PublishOptions expireAfter(Duration limit) {
        expireAfterNanos = Times.signedNanos(limit);
        return this;
    }

    /**
     * With submit: the messages are the results of this service, and the topic takes each only once, from whichever
     * instance is first. See {@link Publisher#setCause(long)}.
     */
    public PublishOptions service(String name) {
        service = Objects.requireNonNull(name);
        return this;
    }

    long toStruct(Arena arena) {
        final long address = arena.struct(STRUCT_BYTES);
        final long names = arena.longs(holdFor.stream().mapToLong(arena::text).toArray());
        Struct.sized(address).putLong(historyBytes).putLong(names).putLong(holdFor.size()).putLong(holdLimitNanos)
            .putFlag(holdForAll).putInt(keysMax).putInt(keyedMessageMax).putInt(subscribersMax).putFlag(deliverSynced)
            .putInt(0).putFlag(timestamps).putFlag(restoreLatest).putFlag(submit).putInt(0)
            .putLong(expireAfterNanos).putLong(arena.text(service));
        return address;
    }
}
