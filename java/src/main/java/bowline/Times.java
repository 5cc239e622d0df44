package bowline;

import java.time.Duration;
import java.time.Instant;

/** Java's times as the library's nanoseconds. Values beyond a long are clamped. */
final class Times {
    static final long FOR_EVER = -1;
    private static final long SECONDS_MAX = Long.MAX_VALUE / 1_000_000_000 - 1;

    private Times() {
    }

    /** A negative timeout counts as 0, as elsewhere in Java. To the library it would mean for ever. */
    static long nanos(Duration duration) {
        return duration.isNegative() ? 0 : signedNanos(duration);
    }

    /** For an option, in which 0 selects the default. The library refuses a negative one. */
    static long signedNanos(Duration duration) {
        return nanos(duration.getSeconds(), duration.getNano());
    }

    static long nanos(Instant time) {
        return nanos(time.getEpochSecond(), time.getNano());
    }

    private static long nanos(long seconds, int nanos) {
        return Math.max(-SECONDS_MAX, Math.min(seconds, SECONDS_MAX)) * 1_000_000_000 + nanos;
    }
}
