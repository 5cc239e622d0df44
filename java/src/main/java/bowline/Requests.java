package bowline;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** The callbacks of an engine's open requests. The library matches replies, and keeps the deadlines. */
final class Requests implements LongConsumer {
    private static final int OPEN_MAX = 65_536;
    private static final byte FIRST_BYTE = (byte) 0xFF;  // of every reply
    // Offsets in the struct Ended of bowline_jni.c.
    private static final int OUTCOME = 8;
    private static final int DATA = 16;
    private static final int LENGTH = 24;

    private static final class Slot {
        int index;
        long id;
        Consumer<Reply> callback;  // null while the slot is free
    }

    private final Engine engine;
    private final long handle = Native.result(Native.requestsCreate(OPEN_MAX));
    private final List<Slot> slots = new ArrayList<>();
    private final Deque<Slot> free = new ArrayDeque<>();
    private final Reply reused;
    private int depth;  // a callback may cancel another request

    Requests(Engine engine) {
        this.engine = engine;
        reused = new Reply(engine.owner);
    }

    boolean isInCallback() {
        return depth != 0;
    }

    long send(long peer, long address, int length, long nanos, Consumer<Reply> callback) {
        Objects.requireNonNull(callback);
        if (free.isEmpty()) {
            free.push(new Slot());
            free.peek().index = slots.size();
            slots.add(free.peek());
        }
        final long id = Outlet.sent(Native.requestsSend(handle, peer, address, length, nanos, free.peek().index));
        if (id > 0) {
            final Slot slot = free.pop();
            slot.id = id;
            slot.callback = callback;
        }
        return id;
    }

    boolean cancel(long id) {
        final long status = Native.requestsCancel(handle, id, this);
        return Status.of(status) != Status.WRONG_STATE && Native.check(status) == 0;
    }

    /** Calls every callback, and then throws the first exception. */
    void cancelAll() {
        RuntimeException first = null;
        for (final Slot slot : List.copyOf(slots)) {
            try {
                if (slot.callback != null) {
                    cancel(slot.id);
                }
            } catch (RuntimeException thrown) {
                first = first != null ? first : thrown;
            }
        }
        if (first != null) {
            throw first;
        }
    }

    /** Returns whether the message is a reply. */
    boolean onMessage(Message message) {
        return message.length() != 0 && message.getByte(0) == FIRST_BYTE
            && Native.result(Native.requestsOnMessage(handle, message.handle(), this)) != 0;
    }

    void onEvent(long event) {
        Native.check(Native.requestsOnEvent(handle, event, this));
    }

    void expire() {
        if (nanosLeft() == 0) {
            Native.check(Native.requestsExpire(handle, this));
        }
    }

    /** Until the next deadline, or Times.FOR_EVER. */
    long nanosLeft() {
        return free.size() == slots.size() ? Times.FOR_EVER : Math.max(Native.requestsTimeLeft(handle), Times.FOR_EVER);
    }

    void close() {
        Native.requestsDestroy(handle);
    }

    @Override
    public void accept(long ended) {
        final Slot slot = slots.get((int) Memory.getLong(ended));
        final Consumer<Reply> callback = slot.callback;
        slot.callback = null;
        free.push(slot);
        final Reply reply = Payload.IS_CHECKED || isInCallback() ? new Reply(engine.owner) : reused;
        reply.set(slot.id, (int) Memory.getLong(ended + OUTCOME), Native.requestsCertainty(handle) != 0);
        reply.open(Memory.getLong(ended + DATA), (int) Memory.getLong(ended + LENGTH));
        ++depth;
        try {
            callback.accept(reply);
        } finally {
            --depth;
            reply.invalidate();
            engine.endClaim();
        }
    }
}
