package bowline;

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
