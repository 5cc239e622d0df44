package bowline;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;

/**
 * A queue through which another thread sends to a peer or a topic. Any thread may call any method, but for speed give
 * each sending thread its own sender. It may outlive its engine.
 *
 * <p>A send has the results that {@link Outlet} describes, and the sender has its own numbers. While the queue is full,
 * a send waits for up to its timeout, except on the engine's thread. A virtual thread frees its carrier meanwhile. An
 * interrupt ends the wait with {@link Outlet#BACK_PRESSURED}, and stays set.
 */
public final class Sender implements AutoCloseable {
    // Some attempts sleep briefly in the library. That ends as soon as there is room. If the library declines to sleep,
    // `on_undelivered = hold` is waiting for takeReport(), and the attempt's result is HELD.
    private static final int ATTEMPTS_FOR_EACH_SLEEP = 16;
    private static final long HELD = Long.MIN_VALUE;
    private static final Call WITHOUT_KEY =
        (sender, key, address, length, sleep) -> Native.senderSend(sender, address, length, sleep);

    /**
     * Messages of this sender that were given up.
     *
     * @param first the first of them
     * @param last the last of them
     * @param uncertain whether the peer's application may have received them
     */
    public record Report(long first, long last, boolean uncertain) {
    }

    private interface Call {
        long send(long sender, long key, long address, long length, long sleep);
    }

    private final Owner owner;
    private final Object lock = new Object();  // guards the fields below, and is not held during a pause
    private final Staging staging = new Staging();
    private final Arena arena = new Arena();
    private final long report = arena.allocate(3 * Long.BYTES);
    private long handle;  // 0 once it is closed

    Sender(Owner owner, long handle) {
        this.owner = owner;
        this.handle = handle;
    }

    /** Sends all bytes of an array. */
    public long send(byte[] bytes, Duration timeout) {
        return send(WITHOUT_KEY, 0, bytes, Times.nanos(timeout));
    }

    /** Sends the remaining bytes of a buffer, and leaves its position as it is. */
    public long send(ByteBuffer buffer, Duration timeout) {
        return send(WITHOUT_KEY, 0, buffer, Times.nanos(timeout));
    }

    /** Like {@link #send(byte[], Duration)}, with a message key. Only for a topic. */
    public long sendKeyed(long key, byte[] bytes, Duration timeout) {
        return send(Native::senderSendKeyed, key, bytes, Times.nanos(timeout));
    }

    /** Like {@link #send(ByteBuffer, Duration)}, with a message key. Only for a topic. */
    public long sendKeyed(long key, ByteBuffer buffer, Duration timeout) {
        return send(Native::senderSendKeyed, key, buffer, Times.nanos(timeout));
    }

    /** Like {@link Publisher#retireKey}, and waits for room like {@link #send(byte[], Duration)}. Only for a topic. */
    public long retireKey(long key, byte[] lastMessage, Duration timeout) {
        return send(Native::senderRetireKey, key, lastMessage, Times.nanos(timeout));
    }

    /** Takes the next range of messages that were given up. */
    public Optional<Report> takeReport() {
        synchronized (lock) {
            Native.check(Native.senderTakeReport(handle(), report, report + Long.BYTES, report + 2 * Long.BYTES));
            if (Memory.getLong(report) == 0) {
                return Optional.empty();
            }
            final Struct in = new Struct(report);
            return Optional.of(new Report(in.nextLong(), in.nextLong(), in.nextFlag()));
        }
    }

    /** Like {@link PeerStatus#acknowledged()}. It passes no report that has not been taken. */
    public long acknowledged() {
        synchronized (lock) {
            return Native.senderAcknowledged(handle());
        }
    }

    /** Like {@link PeerStatus#handled()}. It passes no report that has not been taken. */
    public long handled() {
        synchronized (lock) {
            return Native.senderHandled(handle());
        }
    }

    /** Frees the sender. Queued messages are still sent, and a send that waits throws. A second close does nothing. */
    @Override
    public void close() {
        synchronized (lock) {
            Native.senderClose(handle);
            handle = 0;
            arena.close();
        }
    }

    /** `source` is a byte[] or a ByteBuffer. */
    private long send(Call call, long key, Object source, long timeout) {
        long result = attempt(call, key, source, 0);
        if (result != Outlet.BACK_PRESSURED || timeout == 0 || owner.isCurrent()) {
            return result;
        }
        final long began = System.nanoTime();
        for (long count = 0, waited; result == Outlet.BACK_PRESSURED && !Thread.currentThread().isInterrupted()
            && (waited = System.nanoTime() - began) < timeout; ++count) {
            if (count % ATTEMPTS_FOR_EACH_SLEEP != 0) {
                Threads.pause(waited, timeout);
                result = attempt(call, key, source, 0);
            } else {
                result = attempt(call, key, source, Math.min(Threads.PAUSE_MIN_NANOS, timeout - waited));
            }
        }
        return result == HELD ? Outlet.BACK_PRESSURED : result;
    }

    private long attempt(Call call, long key, Object source, long sleep) {
        synchronized (lock) {
            final int length = source instanceof ByteBuffer it ? it.remaining() : ((byte[]) source).length;
            final long address = source instanceof ByteBuffer it ? staging.addressOf(it, it.position(), length)
                : staging.addressOf((byte[]) source, 0, length);
            final long began = sleep == 0 ? 0 : System.nanoTime();
            final long result = Outlet.sent(call.send(handle(), key, address, length, sleep));
            return result == Outlet.BACK_PRESSURED && sleep != 0 && System.nanoTime() - began < sleep ? HELD : result;
        }
    }

    private long handle() {
        if (handle == 0) {
            throw new BowlineException(Status.CLOSED, "the sender is closed: open a new one on the engine's thread");
        }
        return handle;
    }
}
