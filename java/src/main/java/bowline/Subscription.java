package bowline;

import java.util.List;

/** This node's interest in the topics that match a pattern. It lasts until it or its engine is closed. */
public final class Subscription implements AutoCloseable {
    private static final int STATUS_BYTES = 32;

    private final Engine engine;
    private final long id;
    private long handle;  // 0 once it is cancelled

    Subscription(Engine engine, long handle) {
        this.engine = engine;
        this.handle = handle;
        id = Native.subscriptionId(handle);
    }

    private long enter() {
        engine.enter();
        if (handle == 0) {
            throw new BowlineException(Status.CLOSED, "the subscription is closed: subscribe again");
        }
        return handle;
    }

    /** Returns the number that {@link Message#subscriptionId()} gives for its messages. Any thread may call it. */
    public long id() {
        return id;
    }

    /** Returns the position in each topic as of the end of the last poll. It also works after the stop. */
    public List<TopicPosition> positions() {
        final long subscription = enter();
        return Struct.list(each -> Native.subscriptionPositions(subscription, each), TopicPosition::read);
    }

    /**
     * From now on, a message counts as handled only after {@link #markStored(List)} has covered it. Call this right
     * after subscribing. Closing the subscription ends the hold, so after a failure close only the engine.
     */
    public void holdUntilStored() {
        Native.check(Native.subscriptionHoldUntilStored(enter()));
    }

    /** Declares that the application has stored these positions, and will not ask for earlier messages. */
    public void markStored(List<TopicPosition> positions) {
        final List<TopicPosition> stored = List.copyOf(positions);
        try (Arena arena = new Arena()) {
            Native.check(Native.subscriptionMarkStored(enter(), TopicPosition.toStructs(stored, arena), stored.size()));
        }
    }

    /** Adds message keys. Returns the number of this call, which {@link EventKind#TOPIC_KEYS_ADDED} repeats. */
    public long addKeys(long... keys) {
        try (Arena arena = new Arena()) {
            return Native.result(Native.subscriptionAddKeys(enter(), arena.longs(keys), keys.length));
        }
    }

    /** Removes message keys. Messages that already wait for a poll are still delivered. */
    public void removeKeys(long... keys) {
        try (Arena arena = new Arena()) {
            Native.check(Native.subscriptionRemoveKeys(enter(), arena.longs(keys), keys.length));
        }
    }

    /** Asks for {@link EventKind#INITIAL_VALUES_COMPLETE}. Call this right after subscribing. */
    public void reportInitialValues() {
        Native.check(Native.subscriptionReportInitialValues(enter()));
    }

    /**
     * Asks for the matching topics that were closed before this subscription was made, and that are still in a
     * publisher's journal. It fails if the subscription starts now.
     */
    public void includeClosedTopics() {
        Native.check(Native.subscriptionIncludeClosedTopics(enter()));
    }

    /** Returns whether a publisher that is up has yet to say which closed topics this gets, or to serve them. */
    public boolean awaitsClosedTopics() {
        return Native.subscriptionAwaitsClosedTopics(enter()) != 0;
    }

    /** Returns what the subscription has left out because it was asked to. It also works after the stop. */
    public SubscriptionStatus status() {
        final long subscription = enter();
        final long status = engine.scratch(STATUS_BYTES);
        Native.check(Native.subscriptionStatus(subscription, status));
        return SubscriptionStatus.read(status);
    }

    /** Cancels the subscription. The current poll may still deliver its messages. A second close does nothing. */
    @Override
    public void close() {
        if (handle != 0 && !engine.owner.isClosed()) {
            Native.checkUnlessClosed(Native.subscriptionCancel(enter()));
            handle = 0;
        }
    }
}
