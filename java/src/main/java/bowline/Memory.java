package bowline;

import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Reads and writes native memory without Unsafe, and without a new buffer for each address. A window is a buffer of
 * 2 GiB that begins at a multiple of 1 GiB, so one window covers any message. Most of a window is not mapped, so it
 * must never leave this package.
 */
final class Memory {
    private static final long STEP = 1L << 30;
    private static volatile Table<ByteBuffer> windows = new Table<>();

    static {
        // Each access to a buffer calls Buffer.session(). The JVM inlines that only once the class of its result has
        // been loaded, which otherwise happens by chance. Listing the methods loads their signatures' classes.
        Buffer.class.getDeclaredMethods();
    }

    private Memory() {
    }

    /** Where the window for this address begins. A buffer cannot begin at 0. */
    static long baseOf(long address) {
        return Math.max(address & -STEP, Long.BYTES);
    }

    /** Whether the window that begins at `base` covers any message at this address. */
    static boolean covers(long base, long address) {
        return ((address - base) & -STEP) == 0;
    }

    static int offsetOf(long address) {
        return (int) (address - baseOf(address));
    }

    static ByteBuffer windowOf(long address) {
        final long base = baseOf(address);
        ByteBuffer window = windows.get(base);
        if (window == null) {
            window = Native.window(base, Integer.MAX_VALUE).order(ByteOrder.LITTLE_ENDIAN);
            windows = windows.with(base, window);  // a window that a race drops is made again
        }
        return window;
    }

    static long getLong(long address) {
        return windowOf(address).getLong(offsetOf(address));
    }

    static void putLong(long address, long value) {
        windowOf(address).putLong(offsetOf(address), value);
    }

    /** Copies a C string. NULL becomes null. */
    static String getText(long address) {
        return address == 0 ? null : new String(getBytes(address, textLength(address)), StandardCharsets.UTF_8);
    }

    static int textLength(long address) {
        final ByteBuffer window = windowOf(address);
        final int offset = offsetOf(address);
        int length = 0;
        while (window.get(offset + length) != 0) {
            ++length;
        }
        return length;
    }

    /** The address is not used if the length is 0. */
    static byte[] getBytes(long address, int length) {
        final byte[] bytes = new byte[length];
        if (length != 0) {
            windowOf(address).get(offsetOf(address), bytes);
        }
        return bytes;
    }
}
