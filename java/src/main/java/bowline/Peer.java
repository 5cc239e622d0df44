package bowline;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;

/** Another node, or this one. Each message reaches it once and in order, or is reported by an event. */
public final class Peer extends Outlet {
    private static final int STATUS_BYTES = 104;
    private static final int HANDLED = 88;

    Peer(Engine engine, long handle) {
        super(engine, handle, Memory.getText(Native.peerName(handle)));
    }

    @Override
    long nativeSend(long address, int length) {
        return Native.peerSend(handle, address, length);
    }

    @Override
    long nativeTryClaim(int length) {
        return Native.peerTryClaim(handle, length);
    }

    @Override
    long nativeCommit() {
        return Native.peerCommit(handle);
    }

    @Override
    long nativeAbandon() {
        return Native.peerAbandon(handle);
    }

    @Override
    long nativeTransmit() {
        return Native.peerTransmit(handle);
    }

    @Override
    long nativeOpenSender(int queueBytes) {
        return Native.peerOpenSender(handle, queueBytes);
    }

    /** Like {@link #send(byte[])} followed by {@link #transmit()}, in one native call. */
    public long sendNow(byte[] bytes) {
        return sendNow(bytes, 0, bytes.length);
    }

    /** Like {@link #send(byte[], int, int)} followed by {@link #transmit()}, in one native call. */
    public long sendNow(byte[] bytes, int offset, int length) {
        engine.enter();
        return sent(Native.peerSendNow(handle, staging.addressOf(bytes, offset, length), length));
    }

    /** Like {@link #send(ByteBuffer)} followed by {@link #transmit()}, in one native call. */
    public long sendNow(ByteBuffer buffer) {
        engine.enter();
        final int length = buffer.remaining();
        return sent(Native.peerSendNow(handle, staging.addressOf(buffer, buffer.position(), length), length));
    }

    /** Like {@link #send(Payload)} followed by {@link #transmit()}, in one native call. */
    public long sendNow(Payload payload) {
        engine.enter();
        return sent(Native.peerSendNow(handle, payload.address(), payload.length()));
    }

    /**
     * Sends a request, and returns its id or the negative result of a send. Up to 65,536 requests can be open.
     *
     * <p>An accepted request gets exactly one callback, from a poll, a stop or {@link Engine#cancelRequest(long)},
     * unless the engine is closed without a stop. The callback may do what a {@link Handler} may. From the first
     * request on, replies no longer reach the poll's handler.
     */
    public long request(byte[] body, Duration timeout, Consumer<Reply> onReply) {
        engine.enter();
        final long address = staging.addressOf(body, 0, body.length);
        return engine.requests().send(handle, address, body.length, Times.nanos(timeout), onReply);
    }

    /** Like {@link #request(byte[], Duration, Consumer)}, with the remaining bytes of a buffer. */
    public long request(ByteBuffer body, Duration timeout, Consumer<Reply> onReply) {
        engine.enter();
        final int length = body.remaining();
        final long address = staging.addressOf(body, body.position(), length);
        return engine.requests().send(handle, address, length, Times.nanos(timeout), onReply);
    }

    /**
     * Replies to this peer's {@link Request}, in the handler or later. Returns 0 or the negative result of a send. If
     * there is no room now, the engine keeps up to 64 MiB of replies for the peer, and later polls send them.
     */
    public long answer(long id, byte[] body) {
        engine.enter();
        return sent(-Native.peerAnswer(handle, id, staging.addressOf(body, 0, body.length), body.length));
    }

    /** Like {@link #answer(long, byte[])}, with the remaining bytes of a buffer. */
    public long answer(long id, ByteBuffer body) {
        engine.enter();
        final int length = body.remaining();
        return sent(-Native.peerAnswer(handle, id, staging.addressOf(body, body.position(), length), length));
    }

    /** Returns the largest length that {@link #tryClaim(int)} accepts now. */
    public int claimMax() {
        engine.owner.check();
        return (int) Native.peerClaimMax(handle);
    }

    /** Withdraws a message that has not been transmitted. Returns whether a poll will report it as undelivered. */
    public boolean withdraw(long number) {
        engine.enter();
        return Native.result(Native.peerWithdraw(handle, number)) != 0;
    }

    /** Returns the status as of the last poll. */
    public PeerStatus status() {
        return PeerStatus.read(readStatus());
    }

    /** Returns {@link PeerStatus#handled()} without allocating. */
    public long handled() {
        return Memory.getLong(readStatus() + HANDLED);
    }

    private long readStatus() {
        engine.owner.check();
        final long status = engine.scratch(STATUS_BYTES);
        Native.check(Native.peerStatus(handle, status));
        return status;
    }
}
