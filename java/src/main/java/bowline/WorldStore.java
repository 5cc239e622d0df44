package bowline;

import java.io.IOException;

/**
 * Values by key on a simulated node's disk, which stand in for a program's own files or database. It comes from
 * {@link World#store(String)}.
 *
 * <p>A crash keeps all that was written before it. After a power cut, each key has any one of the values that it has
 * had since the last {@link #sync()}, whatever the other keys have.
 */
public final class WorldStore {
    private final World world;
    private final String node;

    WorldStore(World world, String node) {
        this.world = world;
        this.node = node;
    }

    /** Replaces a value, or throws if the node's disk is full. */
    public void write(String key, byte[] value) throws IOException {
        try (Arena arena = new Arena()) {
            final long isWritten = arena.allocate(Integer.BYTES);
            Native.check(Native.worldStoreWrite(world.enter(), arena.text(node), arena.text(key), arena.bytes(value),
                value.length, isWritten));
            if (!new Struct(isWritten).nextFlag()) {
                throw new IOException("cannot write '" + key + "': the disk of '" + node + "' is full");
            }
        }
    }

    /** Makes all values safe from a power cut. On a slow disk, the node's program waits for that. */
    public void sync() {
        try (Arena arena = new Arena()) {
            Native.check(Native.worldStoreSync(world.enter(), arena.text(node)));
        }
    }

    /** Returns a value, which is empty if there is none. */
    public byte[] read(String key) {
        try (Arena arena = new Arena()) {
            final long data = arena.allocate(Long.BYTES);
            final long length = arena.allocate(Long.BYTES);
            Native.check(Native.worldStoreRead(world.enter(), arena.text(node), arena.text(key), data, length));
            return Memory.getBytes(Memory.getLong(data), Math.toIntExact(Memory.getLong(length)));
        }
    }
}
