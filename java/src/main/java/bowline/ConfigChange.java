package bowline;

/**
 * A difference that a reload has found.
 *
 * @param what the setting, with its old and new value
 * @param needsRestart whether the change was not applied, because it needs a restart
 */
public record ConfigChange(String what, boolean needsRestart) {
    static ConfigChange read(long address) {
        final Struct in = new Struct(address);
        return new ConfigChange(in.nextText(), in.nextFlag());
    }
}
