package bowline;

import java.time.Duration;

/**
 * A fault of a {@link World} that has begun and not ended.
 *
 * @param id for {@link World#endFault(long)}
 * @param fault what it is
 * @param text the same in words, as in the report
 * @param began {@link World#elapsed()} at its beginning
 * @param dropped how many packets have found no room in a slow link's buffer
 */
public record OpenFault(long id, FaultSpec fault, String text, Duration began, long dropped) {
    static OpenFault read(long address) {
        final Struct in = new Struct(address);
        return new OpenFault(in.nextLong(), FaultSpec.read(in.nextLong()), in.nextText(),
            Duration.ofNanos(in.nextLong()), in.nextLong());
    }
}
