package bowline;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * The bytes of a message, in the library's memory. Numbers are little-endian, and may be unaligned.
 *
 * <p>Each subclass says how long it is valid. <b>Do not keep the object beyond that, because it is reused.</b> A kept
 * reference throws between two uses, but during the next use it reads or writes that other message. To find such a
 * mistake, run your tests with {@code -Dbowline.checked=true}. Each use then allocates its own object, and a kept one
 * always throws.
 *
 * <p>The methods throw on other threads. An offset outside the message throws {@link IndexOutOfBoundsException}.
 */
public abstract sealed class Payload permits Claim, JournalEntry, Message, Reply, Request {
    static final boolean IS_CHECKED = Boolean.getBoolean("bowline.checked");

    private final Owner owner;  // only its thread uses the other fields
    private boolean isOpen;
    private ByteBuffer window;
    private long base = Long.MIN_VALUE;  // of the window; at first, far from every address
    private int begin;
    private int length;

    Payload(Owner owner) {
        this.owner = owner;
    }

    /** Says how long the object is valid. */
    abstract String lifetime();

    final void open(long address, int bytes) {
        if (Memory.covers(base, address)) {
            begin = (int) (address - base);
        } else {
            moveFar(address);
        }
        length = bytes;
        isOpen = true;
    }

    private void moveFar(long address) {
        window = Memory.windowOf(address);
        base = Memory.baseOf(address);
        begin = Math.max(Memory.offsetOf(address), 0);  // the address of no bytes may be NULL
    }

    final void invalidate() {
        isOpen = false;
    }

    final boolean isValid() {
        return owner.isCurrent() && isOpen;
    }

    final void check() {
        if (!isValid()) {
            throw new BowlineException(Status.WRONG_STATE, lifetime());
        }
    }

    final ByteBuffer window() {
        check();
        return window;
    }

    /** The index in the window. Call window() first. */
    final int index(int offset, int bytes) {
        return begin + Objects.checkFromIndexSize(offset, bytes, length);
    }

    /** Returns the size in bytes. */
    public final int length() {
        check();
        return length;
    }

    /**
     * Returns the native address of the first byte, for codecs such as SBE's. Bowline cannot check what is done with
     * it: an access after this object has become invalid can crash the JVM.
     */
    public final long address() {
        check();
        return base + begin;
    }

    /** Reads one byte. */
    public final byte getByte(int offset) {
        return window().get(index(offset, Byte.BYTES));
    }

    /** Reads two bytes. */
    public final short getShort(int offset) {
        return window().getShort(index(offset, Short.BYTES));
    }

    /** Reads four bytes. */
    public final int getInt(int offset) {
        return window().getInt(index(offset, Integer.BYTES));
    }

    /** Reads eight bytes. */
    public final long getLong(int offset) {
        return window().getLong(index(offset, Long.BYTES));
    }

    /** Reads eight bytes. */
    public final double getDouble(int offset) {
        return window().getDouble(index(offset, Double.BYTES));
    }

    /** Copies {@code count} bytes into an array. */
    public final void getBytes(int offset, byte[] target, int targetOffset, int count) {
        window().get(index(offset, count), target, targetOffset, count);
    }

    /** Copies {@code count} bytes into a buffer, whose position does not change. */
    public final void getBytes(int offset, ByteBuffer target, int targetOffset, int count) {
        target.put(targetOffset, window(), index(offset, count), count);
    }

    /** Returns a new array with all the bytes. */
    public final byte[] toByteArray() {
        final byte[] bytes = new byte[length()];
        getBytes(0, bytes, 0, bytes.length);
        return bytes;
    }

    /** Returns a new string, decoded from UTF-8. */
    public final String text() {
        return new String(toByteArray(), StandardCharsets.UTF_8);
    }
}
