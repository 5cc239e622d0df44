package bowline;

import java.nio.ByteBuffer;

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
