package bowline;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A queue through which another thread sends to a peer or a topic. Any thread may use it, but a call throws while
 * another thread is in one. It may outlive its engine.
 *
 * <p>A send has the results that {@link Outlet} describes, and the sender has its own numbers. While the queue is full,
 * a send sleeps for up to its timeout, except on the engine's thread. An interrupt does not end that wait.
 */
public final class Sender implements AutoCloseable {
    private static final int IDLE = 0;
    private static final int BUSY = 1;
    private static final int CLOSED = 2;

    /**
     * Messages of this sender that were given up.
     *
     * @param first the first of them
     * @param last the last of them
     * @param uncertain whether the peer's application may have received them
     */
    public record Report(long first, long last, boolean uncertain) {
    }

    private final long handle;
    private final Staging staging = new Staging();
    private final AtomicInteger state = new AtomicInteger(IDLE);

    Sender(long handle) {
        this.handle = handle;
    }

    /** Sends all bytes of an array. */
    public long send(byte[] bytes, Duration timeout) {
        enter();
        try {
            final long address = staging.addressOf(bytes, 0, bytes.length);
            return Outlet.sent(Native.senderSend(handle, address, bytes.length, Times.nanos(timeout)));
        } finally {
            leave();
        }
    }

    /** Sends the remaining bytes of a buffer, and leaves its position as it is. */
    public long send(ByteBuffer buffer, Duration timeout) {
        enter();
        try {
            final int length = buffer.remaining();
            final long address = staging.addressOf(buffer, buffer.position(), length);
            return Outlet.sent(Native.senderSend(handle, address, length, Times.nanos(timeout)));
        } finally {
            leave();
        }
    }

    /** Like {@link #send(byte[], Duration)}, with a message key. Only for a topic. */
    public long sendKeyed(long key, byte[] bytes, Duration timeout) {
        enter();
        try {
            final long address = staging.addressOf(bytes, 0, bytes.length);
            return Outlet.sent(Native.senderSendKeyed(handle, key, address, bytes.length, Times.nanos(timeout)));
        } finally {
            leave();
        }
    }

    /** Like {@link #send(ByteBuffer, Duration)}, with a message key. Only for a topic. */
    public long sendKeyed(long key, ByteBuffer buffer, Duration timeout) {
        enter();
        try {
            final int length = buffer.remaining();
            final long address = staging.addressOf(buffer, buffer.position(), length);
            return Outlet.sent(Native.senderSendKeyed(handle, key, address, length, Times.nanos(timeout)));
        } finally {
            leave();
        }
    }

    /** Takes the next range of messages that were given up. */
    public Optional<Report> takeReport() {
        enter();
        try (Arena arena = new Arena()) {
            final long report = arena.allocate(3 * Long.BYTES);
            Native.check(Native.senderTakeReport(handle, report, report + Long.BYTES, report + 2 * Long.BYTES));
            final Struct in = new Struct(report);
            return Optional.of(new Report(in.nextLong(), in.nextLong(), in.nextFlag())).filter(it -> it.first != 0);
        } finally {
            leave();
        }
    }

    /** Like {@link PeerStatus#acknowledged()}. It passes no report that has not been taken. */
    public long acknowledged() {
        enter();
        try {
            return Native.senderAcknowledged(handle);
        } finally {
            leave();
        }
    }

    /** Like {@link PeerStatus#handled()}. It passes no report that has not been taken. */
    public long handled() {
        enter();
        try {
            return Native.senderHandled(handle);
        } finally {
            leave();
        }
    }

    /** Frees the sender. Queued messages are still sent. A second close does nothing. */
    @Override
    public void close() {
        final int before = state.compareAndExchange(IDLE, CLOSED);
        if (before == IDLE) {
            Native.senderClose(handle);
        } else if (before == BUSY) {
            throw refusal(before);
        }
    }

    private void enter() {
        final int before = state.compareAndExchange(IDLE, BUSY);
        if (before != IDLE) {
            throw refusal(before);
        }
    }

    private void leave() {
        state.setRelease(IDLE);
    }

    private static BowlineException refusal(int state) {
        return state == CLOSED ? new BowlineException(Status.CLOSED, "the sender is closed")
            : new BowlineException(Status.WRONG_THREAD, "another thread is using the sender: open one for each thread");
    }
}
