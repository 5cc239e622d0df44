package bowline;

import java.lang.reflect.Field;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/**
 * Finds a native address for the bytes of a send. Bytes on the heap are copied, since pinning them would hold up the
 * garbage collector. So are those of a memory segment, since only Java can read them safely while another thread closes
 * it. An address is valid until the next call.
 */
final class Staging {
    private static final int BYTES_MAX = 1 << 30;  // the highest value of the setting message_max
    // MemorySegment.ofBuffer would allocate. On a JDK without this field, all buffers are copied.
    private static final Field SEGMENT = Arrays.stream(Buffer.class.getDeclaredFields())
        .filter(it -> it.getName().equals("segment") && !it.getType().isPrimitive()).findAny().orElse(null);

    private ByteBuffer copy = ByteBuffer.allocate(0);
    private long copyAddress;
    private ByteBuffer direct;  // the latest one, which is kept so that its address stays valid
    private long directAddress;  // 0 if its bytes must be copied

    long addressOf(byte[] bytes, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        roomFor(length).put(0, bytes, offset, length);
        return copyAddress;
    }

    /** Of the bytes from `position` on, which the caller has read once, together with their number. */
    long addressOf(ByteBuffer buffer, int position, int length) {
        Objects.checkFromIndexSize(position, length, buffer.capacity());
        if (buffer != direct && buffer.isDirect()) {
            directAddress = SEGMENT == null ? 0 : Native.addressUnlessSet(buffer, SEGMENT);
            direct = buffer;
        }
        if (buffer != direct || directAddress == 0) {
            roomFor(length).put(0, buffer, position, length);
            return copyAddress;
        }
        return directAddress + position;
    }

    private ByteBuffer roomFor(int length) {
        if (length > copy.capacity()) {
            if (length > BYTES_MAX) {
                throw new BowlineException(Status.TOO_LARGE, "a message of " + length
                    + " bytes is too large: the setting message_max is at most 1 GiB, so divide the message");
            }
            copy = ByteBuffer.allocateDirect(Math.max(length, (int) Math.min(2L * copy.capacity(), BYTES_MAX)));
            copyAddress = Native.addressOf(copy);
        }
        return copy;
    }
}
