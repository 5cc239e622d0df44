package bowline;

import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * Finds a native address for the bytes of a send. Bytes on the heap are copied, since pinning them would hold up the
 * garbage collector. An address is valid until the next call.
 */
final class Staging {
    private static final int BYTES_MAX = 1 << 30;  // the highest value of the setting message_max

    private ByteBuffer copy = ByteBuffer.allocate(0);
    private long copyAddress;
    private ByteBuffer direct;  // the latest one, which is kept so that its address stays valid
    private long directAddress;

    long addressOf(byte[] bytes, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        roomFor(length).put(0, bytes, offset, length);
        return copyAddress;
    }

    /** Of the bytes from `position` on, which the caller has read once, together with their number. */
    long addressOf(ByteBuffer buffer, int position, int length) {
        Objects.checkFromIndexSize(position, length, buffer.capacity());
        if (!buffer.isDirect()) {
            roomFor(length).put(0, buffer, position, length);
            return copyAddress;
        }
        if (length != 0) {
            buffer.get(position);  // throws if the buffer's memory segment has been closed
        }
        if (buffer != direct) {
            directAddress = Native.addressOf(buffer);
            direct = buffer;
        }
        return directAddress + position;
    }

    private ByteBuffer roomFor(int length) {
        if (length > copy.capacity()) {
            if (length > BYTES_MAX) {
                throw new BowlineException(Status.TOO_LARGE, Status.TOO_LARGE.text());
            }
            copy = ByteBuffer.allocateDirect(Math.max(length, (int) Math.min(2L * copy.capacity(), BYTES_MAX)));
            copyAddress = Native.addressOf(copy);
        }
        return copy;
    }
}
