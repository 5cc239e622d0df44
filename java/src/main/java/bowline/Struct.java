package bowline;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.ToLongFunction;

/** Goes through the fields of a C struct in order. The C API's structs have no padding, and only grow at their end. */
final class Struct {
    private long at;

    Struct(long address) {
        at = address;
    }

    /** Begins after the field `size`. */
    static Struct sized(long address) {
        return new Struct(address + Long.BYTES);
    }

    /** Makes a call that calls back with the address of each struct. */
    static <T> List<T> list(ToLongFunction<LongConsumer> call, Function<Long, T> read) {
        final List<T> found = new ArrayList<>();
        Native.check(call.applyAsLong(address -> found.add(read.apply(address))));
        return List.copyOf(found);
    }

    long nextLong() {
        at += Long.BYTES;
        return Memory.getLong(at - Long.BYTES);
    }

    int nextInt() {
        at += Integer.BYTES;
        return Memory.windowOf(at - Integer.BYTES).getInt(Memory.offsetOf(at - Integer.BYTES));
    }

    double nextDouble() {
        return Double.longBitsToDouble(nextLong());
    }

    boolean nextFlag() {
        return nextInt() != 0;
    }

    String nextText() {
        return Memory.getText(nextLong());
    }

    /** Reads the address of an array of pointers, and then their number. */
    <T> List<T> nextList(Function<Long, T> read) {
        final Struct pointers = new Struct(nextLong());
        final List<T> found = new ArrayList<>();
        for (long count = nextLong(); count > 0; --count) {
            found.add(read.apply(pointers.nextLong()));
        }
        return List.copyOf(found);
    }

    Struct putLong(long value) {
        Memory.putLong(at, value);
        at += Long.BYTES;
        return this;
    }

    Struct putInt(int value) {
        Memory.windowOf(at).putInt(Memory.offsetOf(at), value);
        at += Integer.BYTES;
        return this;
    }

    Struct putDouble(double value) {
        return putLong(Double.doubleToLongBits(value));
    }

    Struct putFlag(boolean value) {
        return putInt(value ? 1 : 0);
    }

    /** The constant with this ordinal, or the last one, which stands for the values of later libraries. */
    static <T> T constant(T[] constants, int value) {
        return constants[value >= 0 && value < constants.length ? value : constants.length - 1];
    }
}
