package bowline;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongUnaryOperator;

/** The settings of a node. The library reads and checks them when they are used, or in {@link #validate()}. */
public final class Config {
    private final Path file;
    private final List<Map.Entry<String, String>> settings = new ArrayList<>();

    /** Begins with the default settings. */
    public Config() {
        file = null;
    }

    /** Begins with the settings in a TOML file. */
    public Config(Path file) {
        this.file = Objects.requireNonNull(file);
    }

    /**
     * Changes one setting, as {@code -o KEY=VALUE} does. Write durations as {@code "10us"} and sizes as
     * {@code "64KiB"}. The setting {@code peer} adds a peer, and takes {@code NAME=ADDRESS}.
     */
    public Config set(String key, String value) {
        settings.add(Map.entry(key, value));
        return this;
    }

    /** Like {@link #set(String, String)}, for a number. */
    public Config set(String key, long value) {
        return set(key, Long.toString(value));
    }

    /** Throws if the file or a setting is wrong. */
    public void validate() {
        use(config -> Native.check(Native.configValidate(config)));
    }

    Config copy() {
        final Config copy = file == null ? new Config() : new Config(file);
        copy.settings.addAll(settings);
        return copy;
    }

    String name() {
        final StringBuilder name = new StringBuilder();
        use(config -> name.append(get(config, "name")).length());
        return name.toString();
    }

    /** A setting of a bowline_config. */
    static String get(long config, String key) {
        try (Arena arena = new Arena()) {
            final long length = arena.allocate(Long.BYTES);
            Native.configGet(config, arena.text(key), 0, 0, length);
            final long text = arena.allocate(Memory.getLong(length) + 1);
            Native.check(Native.configGet(config, arena.text(key), text, Memory.getLong(length) + 1, 0));
            return Memory.getText(text);
        }
    }

    /** Calls the function with a bowline_config that lives for that call. */
    long use(LongUnaryOperator function) {
        try (Arena arena = new Arena()) {
            final long config = Native.result(file != null ? Native.configLoad(arena.text(file.toString()))
                : Native.configParse(arena.text(""), arena.text("the configuration")));
            try {
                for (final Map.Entry<String, String> setting : settings) {
                    final long key = arena.text(setting.getKey());
                    Native.check(Native.configSet(config, key, arena.text(setting.getValue())));
                }
                return function.applyAsLong(config);
            } finally {
                Native.configDestroy(config);
            }
        }
    }
}
