import static org.junit.jupiter.api.Assertions.*;

import bowline.*;
import java.io.*;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.*;
import org.junit.jupiter.api.Test;

/** The class World. */
final class WorldTest {
    private static final Duration TENTH = Duration.ofMillis(100);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private static final class Keeper implements Handler, AutoCloseable {
        final List<Integer> kept = new ArrayList<>();
        boolean isClosed;

        Keeper(Engine engine) {
            engine.subscribe("orders", new SubscribeOptions().fromFirst());
        }

        @Override
        public void onMessage(Message message) {
            kept.add((int) message.getByte(0));
        }

        @Override
        public void close() {
            isClosed = true;
        }
    }

    private static Config config(String name) {
        return new Config().set("name", name).set("device", "host");
    }

    private static long traceOf(long seed) {
        try (World world = new World(seed)) {
            world.setLink("*", "*", 0.1, Duration.ofMillis(1), Duration.ofMillis(1));
            final var keeper = world.start(config("b"), Keeper::new);
            final Peer peer = world.start(config("a")).engine().peer("b");
            world.runFor(Duration.ofSeconds(1));
            peer.request(new byte[1], MINUTE, reply -> { });
            assertTrue(world.runUntil(() -> !keeper.program().kept.isEmpty(), MINUTE));
            return world.traceHash();
        }
    }

    @Test
    void aSeedRepeatsItsTraceAlsoBesideOtherWorlds() {
        final long one = traceOf(1);
        final long two = traceOf(2);
        assertNotEquals(one, two);
        final var runs = Stream.of(1, 2, 1, 2)
            .map(seed -> CompletableFuture.supplyAsync(() -> traceOf(seed), it -> new Thread(it).start())).toList();
        assertEquals(List.of(one, two, one, two), runs.stream().map(CompletableFuture::join).toList());
    }

    @Test
    void aNodeWithAnOpenClaimEndsAndRestartsWithoutHelperThreads() {
        World.test(1, world -> {
            final var node = world.start(config("a"), Keeper::new);
            assertTrue(Thread.getAllStackTraces().keySet().stream().noneMatch(it -> it.getName().contains("bowline")));
            for (final Consumer<String> end : List.<Consumer<String>>of(world::crash, world::cutPower, world::stop)) {
                final Keeper program = node.program();
                final Claim claim = node.engine().peer("a").tryClaim(8);
                end.accept("a");
                assertTrue(program.isClosed && !node.isUp());
                assertThrows(BowlineException.class, node::engine);
                assertThrows(BowlineException.class, () -> claim.putLong(0, 1));
                world.restart("a");
                assertFalse(node.program().isClosed);
            }
        });
    }

    @Test
    void aProgramEndsByClosingItsEngine() {
        World.test(1, world -> {
            final var node = world.start(config("a"), engine -> engine, Engine::close);
            world.runFor(MINUTE);
            assertFalse(node.isUp());
        });
    }

    @Test
    void aRequestTimesOutInSimulatedTime() {
        World.test(1, world -> {
            world.start(config("silent"));
            final Peer peer = world.start(config("client")).engine().peer("silent");
            world.runFor(TENTH);
            final List<Reply.Outcome> outcomes = new ArrayList<>();
            final long began = Bowline.steadyTimeNanos();
            peer.request(new byte[1], Duration.ofSeconds(20), reply -> outcomes.add(reply.outcome()));
            assertTrue(world.runUntil(() -> outcomes.contains(Reply.Outcome.TIMED_OUT), MINUTE));
            assertEquals(20e9, Bowline.steadyTimeNanos() - began, 1e7);
        });
    }

    @Test
    void replicasKeepEveryOrderThroughRandomFaults() {
        for (final long seed : World.seeds(2)) {
            World.test(seed, world -> {
                for (final String name : List.of("r1", "r2", "r3")) {
                    world.start(config(name).set("journal", "journal").set("replicas", "orders=r1,r2,r3"));
                }
                final var gateway = world.start(config("gateway"), Keeper::new);
                final Publisher orders = gateway.engine().publish("orders", new PublishOptions().submit(true));
                world.runFor(Duration.ofSeconds(2));
                world.startRandomFaults(new World.RandomFaults().keepRunning("gateway"));
                final List<Integer> sent = IntStream.range(0, 30).boxed().toList();
                for (final Integer order : sent) {
                    assertTrue(orders.send(new byte[] {order.byteValue()}) > 0);
                    world.runFor(TENTH);
                }
                world.heal();
                assertTrue(world.runUntil(() -> gateway.program().kept.equals(sent), MINUTE));
            });
        }
    }

    @Test
    void aFailureReachesTheTestWithTheSeed() {
        final World.Action<Object> failing = it -> fail("planted");
        final PrintStream errors = System.err;
        for (final World.Action<World> body : List.<World.Action<World>>of(failing::run,
            world -> world.start(config("a"), engine -> fail("planted")),
            world -> world.runUntil(() -> fail("planted"), MINUTE),
            world -> world.runUntil(world.start(config("a"), it -> "program", failing).program()::isEmpty, MINUTE))) {
            final ByteArrayOutputStream printed = new ByteArrayOutputStream();
            System.setErr(new PrintStream(printed));
            try {
                assertEquals("planted", assertThrows(AssertionError.class, () -> World.test(4711, body)).getMessage());
            } finally {
                System.setErr(errors);
            }
            assertTrue(printed.toString().contains("4711"));
        }
        assertThrows(UndeclaredThrowableException.class, () -> World.test(1, world -> {
            throw new IOException();
        }));
    }

    @Test
    void refusals() {
        final World world = new World(1);
        try (world) {
            assertThrows(BowlineException.class, () -> new World(2));
            assertTrue(assertThrows(BowlineException.class, () -> world.pause("who")).getMessage().contains("who"));
            CompletableFuture.runAsync(() -> assertThrows(BowlineException.class, world::random),
                it -> new Thread(it).start()).join();
        }
        assertEquals(Status.CLOSED, assertThrows(BowlineException.class, world::heal).status());
    }
}
