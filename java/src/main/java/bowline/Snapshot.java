package bowline;

import java.util.concurrent.locks.LockSupport;

/**
 * A program's state, and the position to which it belongs. See {@link Engine#loadSnapshot(String)}.
 *
 * @param position where to subscribe; its {@code next} is 1 if there is no snapshot
 * @param state as it was saved; empty if there is no snapshot
 */
public record Snapshot(TopicPosition position, byte[] state) {
    // The offsets of the fields of a bowline_snapshot.
    private static final int POSITION = 8;
    private static final int LENGTH = 48;

    private static final int QUICK_BYTES = 16 << 20;

    static Snapshot read(long address, boolean isSimulated) {
        final int length = (int) Memory.getLong(address + LENGTH);
        final byte[] state = isSimulated ? new byte[length] : allocate(address, length);
        Native.check(Native.snapshotMoveState(address, state));
        return new Snapshot(TopicPosition.read(address + POSITION), state);
    }

    /** Another thread clears a large array, while this one tells the other replicas to wait. */
    private static byte[] allocate(long address, int length) {
        final byte[][] made = {null};
        if (length > QUICK_BYTES) {
            final Thread maker = new Thread(() -> made[0] = new byte[length], "bowline-snapshot");
            maker.setUncaughtExceptionHandler((thread, error) -> { }); // the second attempt throws it to the caller
            maker.start();
            while (maker.isAlive()) {
                Native.check(Native.snapshotMoveState(address, null));
                LockSupport.parkNanos(5_000_000);
            }
        }
        return made[0] != null ? made[0] : new byte[length];
    }
}
