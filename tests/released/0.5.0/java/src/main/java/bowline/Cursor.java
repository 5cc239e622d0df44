package bowline;

import java.nio.ByteBuffer;

/** Reads the fields of a C struct by their offsets. */
final class Cursor {
    private final ByteBuffer window;
    private final int begin;

    Cursor(long address) {
        window = Memory.windowOf(address);
        begin = Memory.offsetOf(address);
    }

    long getLong(int offset) {
        return window.getLong(begin + offset);
    }

    int getInt(int offset) {
        return window.getInt(begin + offset);
    }
}
