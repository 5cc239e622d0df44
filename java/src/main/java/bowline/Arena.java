package bowline;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Native memory for the arguments of calls. All of it is freed together. */
final class Arena implements AutoCloseable {
    private final List<Long> blocks = new ArrayList<>();

    /** The bytes are 0. */
    long allocate(long bytes) {
        final long address = Native.allocate(Math.max(bytes, 1));
        if (address == 0) {
            throw new OutOfMemoryError("no native memory for " + bytes + " bytes");
        }
        blocks.add(address);
        return address;
    }

    /** A struct whose field `size` is set. */
    long struct(int bytes) {
        final long address = allocate(bytes);
        Memory.putLong(address, bytes);
        return address;
    }

    /** A copy with a NUL after it. */
    long bytes(byte[] bytes) {
        final long address = allocate(bytes.length + 1L);
        Memory.windowOf(address).put(Memory.offsetOf(address), bytes);
        return address;
    }

    long text(String text) {
        if (text.indexOf(0) >= 0) {
            throw new BowlineException(Status.INVALID_ARGUMENT,
                "'" + text.replace("\0", "\\0") + "' has a NUL character: remove it");
        }
        return bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    /** An array of pointers to copies. */
    long texts(List<String> texts) {
        return longs(texts.stream().mapToLong(this::text).toArray());
    }

    long longs(long[] values) {
        final long address = allocate((long) values.length * Long.BYTES);
        for (int i = 0; i < values.length; ++i) {
            Memory.putLong(address + (long) i * Long.BYTES, values[i]);
        }
        return address;
    }

    @Override
    public void close() {
        blocks.forEach(Native::free);
        blocks.clear();
    }
}
