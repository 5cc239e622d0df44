package bowline;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;

/** Hands the items of a poll or a stop to a handler. A poll loops over them in Java, as bowline/items.h describes. */
final class Dispatcher {
    /** The event that the default {@link Handler#onEvent} has just been given. */
    static final ThreadLocal<Event> DISCARDED = new ThreadLocal<>();
    private static final int ITEMS_MAX = 1024;  // no poll of the library has more
    private static final int ITEM_BYTES = 64;
    private static final int CONTENT = 8;  // the offset in a bowline_item
    static final int ITEMS_BYTES = ITEMS_MAX * ITEM_BYTES;

    private static final EventKind[] KINDS = EventKind.values();
    private static final Event.Down[] DOWNS = Event.Down.values();

    private final Engine engine;
    private final long handle;
    private final long address;
    private final LongBuffer items;  // cheaper to read than a ByteBuffer
    private final ByteBuffer overdueHint;
    private Message message;
    private Requests requests;  // null until the first request
    private boolean isInHandler;
    private boolean isBroken;

    /** `address` is that of ITEMS_BYTES bytes. */
    Dispatcher(Engine engine, long handle, long address) {
        this.engine = engine;
        this.handle = handle;
        this.address = address;
        items = Native.window(address, ITEMS_BYTES).order(ByteOrder.nativeOrder()).asLongBuffer();
        overdueHint = Native.window(Native.engineOverdueHint(handle), 1);
        message = new Message(engine, items, address);
    }

    boolean isInHandler() {
        return isInHandler || (requests != null && requests.isInCallback());
    }

    Requests requests() {
        if (requests == null) {
            requests = new Requests(engine);
        }
        return requests;
    }

    /** Until a poll has to end a request, or Times.FOR_EVER. */
    long nanosLeft() {
        return requests == null ? Times.FOR_EVER : requests.nanosLeft();
    }

    void close() {
        if (requests != null) {
            requests.close();
        }
    }

    void breakPoll() {
        isBroken = true;
    }

    int poll(Handler handler, int limit) {
        final long count = Native.result(Native.engineBeginPoll(handle, address, Math.min(limit, ITEMS_MAX)));
        final int handled = count == 0 ? 0 : deliverAll(handler, (int) count);
        if (requests != null) {
            requests.expire();
        }
        return handled;
    }

    /** Most polls are empty, so the JIT compiler takes the rest of poll() for cold, and would inline little there. */
    private int deliverAll(Handler handler, int count) {
        int handled = 0;
        isBroken = false;
        try {
            do {
                deliver(handler, handled++);
            } while (handled < count && !isBroken && !isOverdue());
        } finally {
            Native.check(Native.engineEndPoll(handle, handled));
        }
        return handled;
    }

    void stop(Handler handler, long lingerNanos) {
        try {
            Native.check(Native.stop(handle, lingerNanos, address, item -> deliver(handler, 0)));
        } finally {
            if (requests != null) {
                requests.cancelAll();
            }
        }
    }

    private boolean isOverdue() {
        VarHandle.acquireFence();  // another thread writes the hint
        return overdueHint.get(0) != 0 && Native.enginePollIsOverdue(handle) != 0;
    }

    private void deliver(Handler handler, int index) {
        isInHandler = true;
        try {
            final int word = index * (ITEM_BYTES / Long.BYTES);
            if (items.get(word) == 0) {
                if (Payload.IS_CHECKED) {
                    message = new Message(engine, items, address);
                }
                message.moveTo(word + CONTENT / Long.BYTES);
                if (requests == null || !requests.onMessage(message)) {
                    handler.onMessage(message);
                }
            } else {
                deliverEvent(handler, address + index * ITEM_BYTES + CONTENT);
            }
        } finally {
            isInHandler = false;
            message.end();
            engine.endClaim();
        }
    }

    private void deliverEvent(Handler handler, long struct) {
        final Event event = eventAt(struct);
        if (event.kind() == EventKind.TOPIC_ENDED || event.kind() == EventKind.TOPIC_CLOSED) {
            engine.forgetTopicAt(Native.eventTopic(struct));
        }
        try {
            if (requests != null) {
                requests.onEvent(struct);
            }
        } finally {
            handler.onEvent(event);
            if (DISCARDED.get() == event) {
                DISCARDED.remove();
                Native.eventDiscard(struct);
            }
        }
    }

    private Event eventAt(long event) {
        final Struct in = Struct.sized(event);
        final Peer peer = engine.peerAt(in.nextLong());
        final long first = in.nextLong();
        final long last = in.nextLong();
        return new Event(Struct.constant(KINDS, in.nextInt()), peer, engine.topicAt(Native.eventTopic(event)), first,
            last, in.nextFlag(), Struct.constant(DOWNS, in.nextInt()));
    }
}
