package bowline;

import java.nio.ByteBuffer;

/**
 * Room for one message in an outgoing packet or log. Write every byte, and commit.
 *
 * <p>An engine has one open claim at a time. It is abandoned when its handler returns, and any other call on the
 * engine, or on one of its peers, publishers or subscriptions, may abandon it too.
 */
public final class Claim extends Payload implements AutoCloseable {
    private final Outlet outlet;

    Claim(Outlet outlet) {
        super(outlet.engine.owner);
        this.outlet = outlet;
    }

    @Override
    String lifetime() {
        return "the claim has ended, or is another thread's: write and commit it before any other call on the engine";
    }

    /** Writes one byte. */
    public Claim putByte(int offset, byte value) {
        window().put(index(offset, Byte.BYTES), value);
        return this;
    }

    /** Writes two bytes. */
    public Claim putShort(int offset, short value) {
        window().putShort(index(offset, Short.BYTES), value);
        return this;
    }

    /** Writes four bytes. */
    public Claim putInt(int offset, int value) {
        window().putInt(index(offset, Integer.BYTES), value);
        return this;
    }

    /** Writes eight bytes. */
    public Claim putLong(int offset, long value) {
        window().putLong(index(offset, Long.BYTES), value);
        return this;
    }

    /** Writes eight bytes. */
    public Claim putDouble(int offset, double value) {
        window().putDouble(index(offset, Double.BYTES), value);
        return this;
    }

    /** Copies {@code count} bytes from an array. */
    public Claim putBytes(int offset, byte[] source, int sourceOffset, int count) {
        window().put(index(offset, count), source, sourceOffset, count);
        return this;
    }

    /** Copies {@code count} bytes from a buffer, whose position does not change. */
    public Claim putBytes(int offset, ByteBuffer source, int sourceOffset, int count) {
        window().put(index(offset, count), source, sourceOffset, count);
        return this;
    }

    /** Sends the message, and returns its number. */
    public long commit() {
        check();
        end();
        return Native.result(outlet.nativeCommit());
    }

    /** Abandons the claim, unless it has ended already. */
    @Override
    public void close() {
        if (isValid()) {
            end();
            outlet.nativeAbandon();
        }
    }

    private void end() {
        invalidate();
        outlet.engine.setClaim(null);
    }
}
