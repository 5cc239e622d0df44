package bowline;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An immutable map from long, whose lookups do not allocate. */
final class Table<T> {
    private final long[] keys;
    private final List<T> values;

    Table() {
        this(new long[0], new ArrayList<>());
    }

    private Table(long[] keys, List<T> values) {
        this.keys = keys;
        this.values = values;
    }

    T get(long key) {
        final int at = Arrays.binarySearch(keys, key);
        return at < 0 ? null : values.get(at);
    }

    Table<T> without(long key) {
        final int at = Arrays.binarySearch(keys, key);
        if (at < 0) {
            return this;
        }
        final List<T> fewerValues = new ArrayList<>(values);
        fewerValues.remove(at);
        return new Table<>(Arrays.stream(keys).filter(it -> it != key).toArray(), fewerValues);
    }

    Table<T> with(long key, T value) {
        final int at = -Arrays.binarySearch(keys, key) - 1;
        if (at < 0) {
            return this;
        }
        final long[] moreKeys = Arrays.copyOf(keys, keys.length + 1);
        System.arraycopy(keys, at, moreKeys, at + 1, keys.length - at);
        moreKeys[at] = key;
        final List<T> moreValues = new ArrayList<>(values);
        moreValues.add(at, value);
        return new Table<>(moreKeys, moreValues);
    }
}
