package bowline;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** Turns submitters' names into strings, and allocates only for a name that is new. For one thread at a time. */
final class Names {
    private static final int NAMES_MAX = 16_384;

    private final Map<ByteBuffer, String> known = new HashMap<>();
    private ByteBuffer wanted = ByteBuffer.allocate(0);

    /** An empty name becomes null. */
    String at(long address, int length) {
        if (length == 0) {
            return null;
        }
        if (length > wanted.capacity()) {
            wanted = ByteBuffer.allocate(length);
        }
        Memory.windowOf(address).get(Memory.offsetOf(address), wanted.array(), 0, length);
        String name = known.get(wanted.limit(length));
        if (name == null) {
            if (known.size() == NAMES_MAX) {
                known.clear();
            }
            final byte[] bytes = Memory.getBytes(address, length);
            name = new String(bytes, StandardCharsets.UTF_8);
            known.put(ByteBuffer.wrap(bytes), name);
        }
        return name;
    }
}
