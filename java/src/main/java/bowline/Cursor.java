package bowline;

import java.nio.ByteBuffer;

/** Reads the fields of a C struct by their offsets, and can be moved to another struct without allocating. */
final class Cursor {
    private ByteBuffer window;
    private long base;
    private int begin;

    void moveTo(long address) {
        if (Memory.baseOf(address) != base) {
            window = Memory.windowOf(address);
            base = Memory.baseOf(address);
        }
        begin = (int) (address - base);
    }

    long getLong(int offset) {
        return window.getLong(begin + offset);
    }

    int getInt(int offset) {
        return window.getInt(begin + offset);
    }
}
