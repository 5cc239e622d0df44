import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/** The messages of bench/limit/message.hpp, and the sizes of bench/limit/flood_sizes.hpp. */
final class Messages {
    static final int BYTES_MIN = 32;
    static final int REPORT_BYTES = 40;
    static final int NUMBER_AT = 8;
    static final int FILL_AT = 16;

    static final int NONE = 0;
    static final int PING = 1;
    static final int PONG = 2;
    static final int FLOOD = 3;
    static final int FINISH = 4;
    static final int REPORT = 5;

    private static final int MAGIC = 0x1317ECB1;
    private static final long FACTOR = 0x9E3779B97F4A7C15L;

    private Messages() {
    }

    static int mixedSize(long number, int least, int most) {
        final long product = number * FACTOR;
        final long fraction = ((product ^ product >>> 32) * FACTOR) >>> 32;
        return least + (int) ((fraction * (most - least + 1)) >>> 32);
    }

    /** `length` is a multiple of 8. The beginning of a message is itself a valid message, of any length. */
    static void write(MutableDirectBuffer buffer, int length, int kind, long number) {
        buffer.putLong(0, MAGIC | (long) kind << 32);
        for (int at = NUMBER_AT; at < length; at += Long.BYTES) {
            buffer.putLong(at, number);
        }
    }

    static int kindOf(DirectBuffer buffer, int offset, int length) {
        return length >= BYTES_MIN && buffer.getInt(offset) == MAGIC ? buffer.getInt(offset + Integer.BYTES) : NONE;
    }

    /** Reads every byte. */
    static boolean isIntact(DirectBuffer buffer, int offset, int length, long number) {
        final int last = length - Long.BYTES;
        long differs = buffer.getLong(offset + last) ^ Long.rotateRight(number, length % Long.BYTES * Byte.SIZE);
        for (int at = FILL_AT; at < last; at += Long.BYTES) {
            differs |= buffer.getLong(offset + at) ^ number;
        }
        return differs == 0;
    }
}
