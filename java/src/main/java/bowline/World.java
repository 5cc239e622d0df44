package bowline;

import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongBinaryOperator;
import java.util.function.ToLongBiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Nodes with a simulated clock, network, etcd and disks, for a program's own tests. The same seed and the same calls
 * give the same run. The manual's page "Testing your program" is the guide. Only this class loads libbowline-testing.
 *
 * <p>A world belongs to the platform thread that has created it, which has no other world or real engine meanwhile. If
 * a program throws, the world prints its {@link #report()}, and its call throws the same exception. A checked one is
 * wrapped in an {@link UndeclaredThrowableException}. Programs and conditions may call only {@link #sendDatagram},
 * {@link #faults()}, {@link #crashPoint}, {@link #hasCrashed()}, {@link #store}, {@link #elapsed()}, {@link #random()},
 * {@link #traceHash()} and {@link #report()}.
 */
public final class World implements AutoCloseable {
    /** Makes a node's program. Usually it is a constructor. */
    @FunctionalInterface
    public interface Factory<P> {
        /** Called at each start of the node, with a new engine. */
        P make(Engine engine) throws Exception;
    }

    /** A step of a program, or the body of a test. */
    @FunctionalInterface
    public interface Action<T> {
        /** Gets the program or the world. */
        void run(T target) throws Exception;
    }

    /** A kind of fault. */
    public sealed interface FaultKind permits Fault, ExtendedFault {
    }

    /** A basic kind of fault. */
    public enum Fault implements FaultKind {
        /** A node loses some of its packets. */
        LOSS,
        /** A node's packets are late, and out of order. */
        DELAY,
        /** A node is cut off from some or all of the others, and perhaps from etcd. */
        PARTITION,
        /** A node's process is suspended. */
        PAUSE,
        /** A node's process is killed, and later started again. */
        CRASH,
        /** The same with an orderly stop. */
        RESTART,
        /** The same with a power cut. */
        POWER_CUT,
        /** A node's disk is full. */
        FULL_DISK,
        /** A node's time of day is wrong. */
        CLOCK_SKEW
    }

    /** An extended kind of fault. */
    public enum ExtendedFault implements FaultKind {
        /** Packets are lost in one direction. */
        ONE_WAY_CUT,
        /** A node sends and gets no packets, but reaches etcd. */
        DATA_CUT,
        /** A node is cut off from etcd alone. */
        ETCD_CUT,
        /** Packets pass a queue that has a rate and a buffer. */
        SLOW_LINK,
        /** Work on a node's disk takes longer. */
        SLOW_DISK,
        /** Each step of a program takes time. */
        SLOW_PROGRAM,
        /** A program takes no steps, while its engine's threads go on. */
        STUCK_PROGRAM,
        /** A node's process is killed at a crash point. */
        CRASH_IN_STEP,
        /** The same with a power cut. */
        POWER_CUT_IN_STEP
    }

    /** For {@link World#startRandomFaults(RandomFaults)}. */
    public static final class RandomFaults {
        private static final int BYTES = 56;
        private static final int EXTENDED = 262143;

        private int kinds;
        private long everyNanos;
        private long longestNanos;
        private List<String> keptRunning = List.of();
        private double stayingShare;

        /** Begins with faults of the basic kinds, on all nodes. */
        public RandomFaults() {
        }

        /** Allows the basic and the extended kinds. */
        public RandomFaults extended() {
            kinds = EXTENDED;
            return this;
        }

        /** Allows only these basic kinds. */
        public RandomFaults kinds(Fault first, Fault... others) {
            return kinds((FaultKind) first, others);
        }

        /** Allows only these kinds, each of which may be basic or extended. */
        public RandomFaults kinds(FaultKind first, FaultKind... others) {
            kinds = FaultSpec.bitOf(first);
            for (final FaultKind other : others) {
                kinds |= FaultSpec.bitOf(other);
            }
            return this;
        }

        /** Sets the mean time from one fault to the next. The default is 500 ms. */
        public RandomFaults every(Duration time) {
            everyNanos = Times.signedNanos(time);
            return this;
        }

        /** Sets how long a fault lasts at most. The default is 2 s. */
        public RandomFaults longest(Duration time) {
            longestNanos = Times.signedNanos(time);
            return this;
        }

        /** Names the nodes that get no crash, restart or power cut. */
        public RandomFaults keepRunning(String... nodes) {
            keptRunning = List.of(nodes);
            return this;
        }

        /** Sets the share of faults that stay until the test ends them, from 0 to 1. */
        public RandomFaults staying(double share) {
            stayingShare = share;
            return this;
        }

        private long toStruct(Arena arena) {
            final long struct = arena.struct(BYTES);
            Struct.sized(struct).putInt(kinds).putInt(0).putLong(everyNanos).putLong(longestNanos)
                .putLong(arena.texts(keptRunning)).putLong(keptRunning.size()).putDouble(stayingShare);
            return struct;
        }
    }

    /** A test's way to the program that runs on a node at present. It follows restarts. */
    public static final class Node<P> {
        private final Config config;
        private final String name;
        private final SimulatedProcess process = new SimulatedProcess();
        private Engine engine;
        private P program;

        private Node(Config config) {
            this.config = config.copy();
            name = config.name();
        }

        /** Returns whether the node is running or paused. */
        public boolean isUp() {
            return program != null;
        }

        /** Returns the program, or throws if the node is down. */
        public P program() {
            if (!isUp()) {
                throw new BowlineException(Status.WRONG_STATE,
                    "the node '" + name + "' is down: restart it, or ask isUp() first");
            }
            return program;
        }

        /** Returns the engine, or throws if the node is down. */
        public Engine engine() {
            program();
            return engine;
        }

        private void start(Factory<P> factory) throws Exception {
            engine = process.startEngine(config);
            program = Objects.requireNonNull(factory.make(engine), "the factory has returned no program");
        }

        private void end() throws Exception {
            try {
                if (program instanceof AutoCloseable closeable) {
                    closeable.close();
                }
            } catch (BowlineException failure) {
                if (failure.status() != Status.CLOSED) {  // which is usual if the program has stopped its engine
                    throw failure;
                }
            } finally {
                program = null;
                process.end("the process of '" + name + "' has ended: take the engine from its World.Node again");
            }
        }
    }

    interface Call {
        void run() throws Exception;
    }

    private final Thread thread = Owner.platformThread();
    // By the numbers that bowline_jni.c passes: the condition, and then the start, step and end of each node.
    private final List<Call> calls = new ArrayList<>();
    private long handle;
    private Throwable thrown;
    private String printed;

    /** Creates a world without nodes. Prefer {@link #test(long, Action)}, which also reports a failed assertion. */
    public World(long seed) {
        Loader.loadTesting();
        calls.add(null);
        handle = Native.result(Native.worldCreate(seed, this::onCall));
    }

    /** Runs the body in a new world, and closes that. If the body throws, {@link #report()} goes to standard error. */
    public static void test(long seed, Action<World> body) {
        try (World world = new World(seed)) {
            try {
                body.run(world);
            } catch (Exception | Error failure) {
                throw world.reported(failure);
            }
        }
    }

    /**
     * Returns the seeds that a test should try: 1 to {@code count}, unless the environment variable
     * {@code BOWLINE_SEEDS} has one seed, or a range such as {@code 1-5000}.
     */
    public static long[] seeds(int count) {
        Loader.loadTesting();
        try (Arena arena = new Arena()) {
            final long range = arena.allocate(2 * Long.BYTES);
            Native.check(Native.worldSeeds(Math.max(count, 0), range, range + Long.BYTES));
            return LongStream.rangeClosed(Memory.getLong(range), Memory.getLong(range + Long.BYTES)).toArray();
        }
    }

    /**
     * Adds a node. At each of its starts, the world starts an engine, and the factory makes the program. The step is
     * one round of the program's main loop: at most one wait, and then a poll. A program ends its process by stopping
     * its engine. One that is {@link AutoCloseable} is closed when its process ends. It may start further engines,
     * each with a name of its own, which end with its process.
     *
     * <p>For a node that is down, the call replaces the configuration and the program, and keeps the disk.
     */
    public <P> Node<P> start(Config config, Factory<P> factory, Action<? super P> step) {
        return add(config, factory, node -> step.run(node.program));
    }

    /** Adds a node whose program is the handler of its polls. */
    public <P extends Handler> Node<P> start(Config config, Factory<P> factory) {
        return add(config, factory, node -> {
            node.engine.await();
            node.engine.poll(node.program);
        });
    }

    /** Adds a node whose program only polls, such as a replica. */
    public Node<Handler> start(Config config) {
        return start(config, engine -> message -> { });
    }

    /** Takes a node out of the world, with its disk, its store and its faults. If it is running, it crashes first. */
    public void remove(String node) {
        callFor(node, Native::worldRemove);
    }

    /** Lets simulated time pass. */
    public void runFor(Duration duration) {
        call(arena -> Native.worldRunFor(handle, Times.signedNanos(duration)));
    }

    /**
     * Runs until the condition is true, which is asked after each step of a program. If the timeout passes first, it
     * prints {@link #report()} to standard error, and returns false.
     */
    public boolean runUntil(BooleanSupplier condition, Duration timeout) {
        enter();
        final Call outer = calls.get(0);
        try (Arena arena = new Arena()) {
            final long answer = arena.allocate(Long.BYTES);
            calls.set(0, () -> Memory.putLong(answer, condition.getAsBoolean() ? 1 : 0));
            final long result = Native.worldRunUntil(handle, answer, Times.signedNanos(timeout));
            passOnThrown();
            if (Native.result(result) == 0) {
                System.err.println("the condition is still false at its deadline");
                printReport();
            }
            return result != 0;
        } finally {
            calls.set(0, outer);
        }
    }

    /**
     * Sets the direction from one node to another. {@code *} stands for every node, and {@code datagrams} for the
     * sender of {@link #sendDatagram}. The loss is from 0 to 1. The jitter is the most that is added to the delay.
     */
    public void setLink(String from, String to, double loss, Duration delay, Duration jitter) {
        call(arena -> Native.worldSetLink(handle, arena.text(from), arena.text(to), loss, Times.signedNanos(delay),
            Times.signedNanos(jitter)));
    }

    /** Cuts all links between the two lists, which may also have {@code *}, {@code datagrams} and {@code etcd}. */
    public void partition(List<String> these, List<String> those) {
        if (!these.isEmpty() && !those.isEmpty()) {
            final FaultSpec fault = new FaultSpec(Fault.PARTITION, these.toArray(String[]::new));
            beginFault(fault.others(those.toArray(String[]::new)));
        }
    }

    /** Suspends a node's process, as SIGSTOP does. */
    public void pause(String node) {
        callFor(node, Native::worldPause);
    }

    /** Ends a pause. */
    public void resume(String node) {
        callFor(node, Native::worldResume);
    }

    /** Stops a node in order. Its program takes one more step, in which {@link Engine#stopRequested()} is true. */
    public void stop(String node) {
        callFor(node, Native::worldStop);
    }

    /** Kills a node's process. The program is closed, but finds the engine stopped and {@link #hasCrashed()} true. */
    public void crash(String node) {
        callFor(node, Native::worldCrash);
    }

    /** Kills a node's process, and its disk loses some of what it has not synced. */
    public void cutPower(String node) {
        callFor(node, Native::worldCutPower);
    }

    /** Starts a node again. If it is running, it is stopped in order first. */
    public void restart(String node) {
        callFor(node, Native::worldRestart);
    }

    /** Fills a node's disk, so that every write fails, or makes room on it again. */
    public void setDiskFull(String node, boolean isFull) {
        call(arena -> Native.worldSetDiskFull(handle, arena.text(node), isFull ? 1 : 0));
    }

    /** Sets how far a node's time of day is ahead of the world's. A negative value puts it behind. */
    public void setClockSkew(String node, Duration skew) {
        call(arena -> Native.worldSetClockSkew(handle, arena.text(node), Times.signedNanos(skew)));
    }

    /** Begins a fault, which stays until {@link #endFault(long)} or {@link #heal()}. Returns its id. */
    public long beginFault(FaultSpec fault) {
        return callForResult((arena, id) -> Native.worldBeginFault(handle, fault.toStruct(arena), id));
    }

    /** Ends one fault, unless it has ended already. A node that only this fault has kept down starts again. */
    public void endFault(long id) {
        call(arena -> Native.worldEndFault(handle, id));
    }

    /** Has the seed choose faults until {@link #heal()}. They may overlap, and each ends by itself unless it stays. */
    public void startRandomFaults(RandomFaults faults) {
        call(arena -> Native.worldStartRandomFaults(handle, faults.toStruct(arena)));
    }

    /** Has the seed choose no more faults. Those that are open end when they would have, or stay. */
    public void stopRandomFaults() {
        call(arena -> Native.worldStopRandomFaults(handle));
    }

    /** Ends all faults, whether set by hand or at random, resets all links, and starts the nodes that are down. */
    public void heal() {
        call(arena -> Native.worldHeal(handle));
    }

    /**
     * Gives an engine an operator's command, and runs the world until it has answered. The request and the answer,
     * which may be a refusal, are the JSON of the control socket, such as {@code {"command":"replicas"}}.
     */
    public String ctl(String engine, String request) {
        return Memory.getText(
            callForResult((arena, answer) -> Native.worldCtl(handle, arena.text(engine), arena.text(request), answer)));
    }

    /** Sends a datagram on an ingest's line, which is written as in the configuration. */
    public void sendDatagram(String line, byte[] bytes) {
        try (Arena arena = new Arena()) {
            Native.check(Native.worldSendDatagram(enter(), arena.text(line), arena.bytes(bytes), bytes.length));
        }
    }

    /** Returns the faults that have begun and not ended, oldest first. */
    public List<OpenFault> faults() {
        return Stream.iterate(faultAfter(0), Objects::nonNull, fault -> faultAfter(fault.id())).toList();
    }

    /**
     * Marks a point at which {@link ExtendedFault#CRASH_IN_STEP} and {@link ExtendedFault#POWER_CUT_IN_STEP} can end
     * the calling program. Its code then runs on to the end of its step. But nothing reaches the network, etcd, the
     * disk or a store, and what it throws is ignored.
     */
    public void crashPoint(String name) {
        try (Arena arena = new Arena()) {
            Native.check(Native.worldCrashPoint(enter(), arena.text(name)));
        }
    }

    /** Returns whether the caller is a program that has crashed. Ask before you note anything in the test's memory. */
    public boolean hasCrashed() {
        return Native.worldHasCrashed(enter()) != 0;
    }

    /** Returns a node's store. Its program and the test can use it from the node's first start on. */
    public WorldStore store(String node) {
        return new WorldStore(this, Objects.requireNonNull(node));
    }

    /** Returns the simulated time since the world was created. */
    public Duration elapsed() {
        return Duration.ofNanos(Native.worldElapsedNs(enter()));
    }

    /** Returns the next number of a series that depends only on the seed. It may be negative. */
    public long random() {
        return Native.worldRandom(enter());
    }

    /** Returns a hash of all packets so far, with their times. Two runs with the same hash were the same. */
    public long traceHash() {
        return Native.worldTraceHash(enter());
    }

    /** Returns the seed, the faults so far, and each node's state and last log lines. */
    public String report() {
        return Memory.getText(Native.worldReport(enter()));
    }

    /** Crashes the nodes that are running, and frees the world. A second close does nothing. */
    @Override
    public void close() {
        if (handle != 0) {
            Native.check(Native.worldDestroy(enter()));
            handle = 0;
            passOnThrown();
        }
    }

    private <P> Node<P> add(Config config, Factory<P> factory, Action<Node<P>> step) {
        enter();
        final Node<P> node = new Node<>(config);
        final int firstCall = calls.size();
        calls.add(node.process.running(() -> node.start(factory)));
        calls.add(node.process.running(() -> step.run(node)));
        calls.add(node.process.running(node::end));
        call(arena -> Native.worldStart(handle, arena.text(node.name), firstCall));
        return node;
    }

    private OpenFault faultAfter(long id) {
        try (Arena arena = new Arena()) {
            final long fault = arena.allocate(Long.BYTES);
            Native.check(Native.worldNextFault(enter(), id, fault));
            return Memory.getLong(fault) == 0 ? null : OpenFault.read(Memory.getLong(fault));
        }
    }

    private void onCall(long number) {
        try {
            calls.get((int) number).run();
        } catch (Throwable failure) {
            if (hasCrashed()) {
                return;
            }
            thrown = thrown != null ? thrown : failure;
            try (Arena arena = new Arena()) {
                Native.worldFail(handle, arena.text("a program or a condition has thrown an exception"));
            }
        }
    }

    long enter() {
        if (Thread.currentThread() != thread) {
            throw new BowlineException(Status.WRONG_THREAD,
                "the world belongs to the thread '" + thread.getName() + "': give each thread its own");
        }
        if (handle == 0) {
            throw new BowlineException(Status.CLOSED, "the world is closed: create a new one");
        }
        return handle;
    }

    private void call(ToLongFunction<Arena> function) {
        enter();
        try (Arena arena = new Arena()) {
            final long status = function.applyAsLong(arena);
            passOnThrown();
            Native.check(status);
        }
    }

    /** The function also gets the address for its result. */
    private long callForResult(ToLongBiFunction<Arena, Long> function) {
        try (Arena results = new Arena()) {
            final long result = results.allocate(Long.BYTES);
            call(arena -> function.applyAsLong(arena, result));
            return Memory.getLong(result);
        }
    }

    private void callFor(String node, LongBinaryOperator function) {
        call(arena -> function.applyAsLong(handle, arena.text(node)));
    }

    private void passOnThrown() {
        final Throwable failure = thrown;
        thrown = null;
        if (failure != null) {
            throw reported(failure);
        }
    }

    private RuntimeException reported(Throwable failure) {
        if (handle != 0) {
            printReport();
        }
        if (failure instanceof Error error) {
            throw error;
        }
        return failure instanceof RuntimeException unchecked ? unchecked : new UndeclaredThrowableException(failure);
    }

    private void printReport() {
        final String report = report();
        if (!report.equals(printed)) {
            printed = report;
            System.err.print(report);
        }
    }
}
