package bowline;

import java.nio.ByteBuffer;

/**
 * A peer or a topic, to which the engine's owner sends.
 *
 * <p>A send never blocks. It returns the message's number, counted from 1, and the next poll transmits the message. If
 * the message cannot be accepted now, the result is {@link #BACK_PRESSURED} or {@link #EXCLUDED}, which are negative:
 * poll, and try again. Any other failure throws. A rejected message gets no number.
 */
public abstract sealed class Outlet permits Peer, Publisher {
    /** The result of a send when the queue or the window is full. */
    public static final long BACK_PRESSURED = -1;
    /** The result of a send when the peer is not in the view. */
    public static final long EXCLUDED = -2;

    final Engine engine;
    final long handle;
    final Staging staging = new Staging();
    private final String name;
    private Claim claim;

    Outlet(Engine engine, long handle, String name) {
        this.engine = engine;
        this.handle = handle;
        this.name = name;
    }

    abstract long nativeSend(long address, int length);

    abstract long nativeTryClaim(int length);

    abstract long nativeCommit();

    abstract long nativeAbandon();

    abstract long nativeTransmit();

    abstract long nativeOpenSender(int queueBytes);

    /** Passes on a number or a rejection, and throws for the other results of a native send. */
    static long sent(long result) {
        return result >= EXCLUDED ? result : Native.result(result);
    }

    /** Returns the name of the peer or topic. Any thread may call it. */
    public final String name() {
        return name;
    }

    /** Sends all bytes of an array. */
    public final long send(byte[] bytes) {
        return send(bytes, 0, bytes.length);
    }

    /** Sends a part of an array. */
    public final long send(byte[] bytes, int offset, int length) {
        engine.enter();
        return sent(nativeSend(staging.addressOf(bytes, offset, length), length));
    }

    /**
     * Sends the remaining bytes of a buffer, and leaves its position as it is. A direct buffer saves a copy, unless it
     * is the view of a memory segment, which another thread could close.
     */
    public final long send(ByteBuffer buffer) {
        engine.enter();
        final int length = buffer.remaining();
        return sent(nativeSend(staging.addressOf(buffer, buffer.position(), length), length));
    }

    /** Sends the bytes of a received message or a journal entry. */
    public final long send(Payload payload) {
        engine.enter();
        return sent(nativeSend(payload.address(), payload.length()));
    }

    /** Reserves room for a message that you write in place. Returns null where a send would be rejected. */
    public final Claim tryClaim(int length) {
        enterToClaim(length);
        return claimed(nativeTryClaim(length), length);
    }

    final void enterToClaim(int length) {
        engine.enter();
        if (length < 0) {
            throw new BowlineException(Status.INVALID_ARGUMENT, "length: must be 0 or more, not " + length);
        }
    }

    final Claim claimed(long address, int length) {
        if (sent(address) < 0) {
            return null;
        }
        if (claim == null || Payload.IS_CHECKED) {
            claim = new Claim(this);
        }
        claim.open(address, length);
        engine.setClaim(claim);
        return claim;
    }

    /** Transmits what has been sent, without waiting for the next poll. */
    public final void transmit() {
        engine.enter();
        Native.check(nativeTransmit());
    }

    /** Opens a queue of 1 MiB, through which another thread can send. */
    public final Sender openSender() {
        return openSender(0);
    }

    /** Like {@link #openSender()}. The size is a power of two from 4 KiB, and a message may take a quarter of it. */
    public final Sender openSender(int queueBytes) {
        engine.enter();
        return new Sender(engine.owner, Native.result(nativeOpenSender(queueBytes)));
    }

    @Override
    public final String toString() {
        return name;
    }
}
