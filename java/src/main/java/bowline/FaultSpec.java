package bowline;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * One fault, for {@link World#beginFault(FaultSpec)}. {@code FaultSpec} in {@code bowline/testing.hpp} says which
 * values each kind uses. The others must keep their defaults.
 */
public final class FaultSpec {
    private static final int BYTES = 104;
    /** In the order of their bits in {@code bowline/testing.h}. */
    private static final List<World.FaultKind> KINDS = Stream.<World.FaultKind>concat(
        Stream.of(World.Fault.values()), Stream.of(World.ExtendedFault.values())).toList();

    private final World.FaultKind kind;
    private final List<String> nodes;
    private List<String> others = List.of();
    private double share;
    private Duration time = Duration.ZERO;
    private long bitsPerSecond;
    private long bufferBytes;
    private long burstBytes;
    private String point = "";
    private long skip;

    /** Takes the node that has the fault, or one side of the links that have it. */
    public FaultSpec(World.FaultKind kind, String... nodes) {
        this.kind = Objects.requireNonNull(kind);
        this.nodes = List.of(nodes);
    }

    /** Returns what happens. */
    public World.FaultKind kind() {
        return kind;
    }

    /** Returns the node that has the fault, or one side of the links that have it. */
    public List<String> nodes() {
        return nodes;
    }

    /** Sets the other side of the links. The default is {@code *}. */
    public FaultSpec others(String... names) {
        others = List.of(names);
        return this;
    }

    /** Returns what {@link #others(String...)} has set. */
    public List<String> others() {
        return others;
    }

    /** Sets the share of packets that is affected, from 0 to 1. */
    public FaultSpec share(double value) {
        share = value;
        return this;
    }

    /** Returns what {@link #share(double)} has set. */
    public double share() {
        return share;
    }

    /** Sets how late or slow something is. */
    public FaultSpec time(Duration value) {
        time = Objects.requireNonNull(value);
        return this;
    }

    /** Returns what {@link #time(Duration)} has set. */
    public Duration time() {
        return time;
    }

    /** Sets the rate of a slow link. */
    public FaultSpec bitsPerSecond(long rate) {
        bitsPerSecond = unsigned("bitsPerSecond", rate);
        return this;
    }

    /** Returns what {@link #bitsPerSecond(long)} has set. */
    public long bitsPerSecond() {
        return bitsPerSecond;
    }

    /** Sets how much can wait for a slow link. */
    public FaultSpec bufferBytes(long bytes) {
        bufferBytes = unsigned("bufferBytes", bytes);
        return this;
    }

    /** Returns what {@link #bufferBytes(long)} has set. */
    public long bufferBytes() {
        return bufferBytes;
    }

    /** Sets how much a slow link passes at once after it has been idle. */
    public FaultSpec burstBytes(long bytes) {
        burstBytes = unsigned("burstBytes", bytes);
        return this;
    }

    /** Returns what {@link #burstBytes(long)} has set. */
    public long burstBytes() {
        return burstBytes;
    }

    /** Sets the name of a crash point. By default, the crash comes at any. */
    public FaultSpec point(String name) {
        point = Objects.requireNonNull(name);
        return this;
    }

    /** Returns what {@link #point(String)} has set. */
    public String point() {
        return point;
    }

    /** Sets how often the program passes the crash point before it crashes there. */
    public FaultSpec skip(long count) {
        skip = unsigned("skip", count);
        return this;
    }

    /** Returns what {@link #skip(long)} has set. */
    public long skip() {
        return skip;
    }

    static int bitOf(World.FaultKind kind) {
        return 1 << KINDS.indexOf(Objects.requireNonNull(kind));
    }

    long toStruct(Arena arena) {
        final long struct = arena.struct(BYTES);
        Struct.sized(struct).putInt(bitOf(kind)).putInt(0).putLong(arena.texts(nodes)).putLong(nodes.size())
            .putLong(arena.texts(others)).putLong(others.size()).putDouble(share).putLong(Times.signedNanos(time))
            .putLong(bitsPerSecond).putLong(bufferBytes).putLong(burstBytes).putLong(arena.text(point)).putLong(skip);
        return struct;
    }

    static FaultSpec read(long address) {
        final Struct in = Struct.sized(address);
        final World.FaultKind kind = KINDS.get(Integer.numberOfTrailingZeros(in.nextInt()));
        in.nextInt();  // padding
        return new FaultSpec(kind, in.nextList(Memory::getText).toArray(String[]::new))
            .others(in.nextList(Memory::getText).toArray(String[]::new)).share(in.nextDouble())
            .time(Duration.ofNanos(in.nextLong())).bitsPerSecond(in.nextLong()).bufferBytes(in.nextLong())
            .burstBytes(in.nextLong()).point(in.nextText()).skip(in.nextLong());
    }

    private static long unsigned(String what, long value) {
        if (value < 0) {
            throw new BowlineException(Status.INVALID_ARGUMENT, what + ": must be 0 or more, not " + value);
        }
        return value;
    }
}
