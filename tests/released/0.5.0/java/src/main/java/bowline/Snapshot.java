package bowline;

/**
 * A program's state, and the position to which it belongs. See {@link Engine#loadSnapshot(String)}.
 *
 * @param position where to subscribe; its {@code next} is 1 if there is no snapshot
 * @param state as it was saved; empty if there is no snapshot
 */
public record Snapshot(TopicPosition position, byte[] state) {
    // The offsets of the fields of a bowline_snapshot.
    private static final int POSITION = 8;
    private static final int STATE = 40;
    private static final int LENGTH = 48;

    static Snapshot read(long address) {
        final byte[] state = Memory.getBytes(Memory.getLong(address + STATE), (int) Memory.getLong(address + LENGTH));
        return new Snapshot(TopicPosition.read(address + POSITION), state);
    }
}
