package bowline;

import java.nio.charset.StandardCharsets;

/** The library's functions that need no engine. Any thread may call them. */
public final class Bowline {
    private Bowline() {
    }

    /** Returns the version of the native library. */
    public static String version() {
        return Memory.getText(Native.version());
    }

    /** Like {@link System#nanoTime()}. On a thread that has a {@link World}, it is the simulated time. */
    public static long steadyTimeNanos() {
        return Native.steadyTime();
    }

    /** Returns the nanoseconds since 1970. On a thread that has a {@link World}, it is the simulated time. */
    public static long systemTimeNanos() {
        return Native.systemTime();
    }

    /**
     * Returns the message key for a symbol. It is the same in every language, and in the command. The call allocates
     * only if the symbol has a NUL, or a character beyond U+FFFF.
     */
    public static long symbolKey(String symbol) {
        for (int at = 0; at < symbol.length(); ++at) {
            if (symbol.charAt(at) == 0 || Character.isSurrogate(symbol.charAt(at))) {
                return keyOfEncoded(symbol);  // JNI's encoding of these is not UTF-8
            }
        }
        return Native.symbolKeyOfString(symbol);
    }

    private static long keyOfEncoded(String symbol) {
        final byte[] bytes = symbol.getBytes(StandardCharsets.UTF_8);
        try (Arena arena = new Arena()) {
            return Native.symbolKey(arena.bytes(bytes), bytes.length);
        }
    }
}
