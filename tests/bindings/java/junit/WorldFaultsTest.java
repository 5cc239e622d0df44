import static org.junit.jupiter.api.Assertions.*;

import bowline.*;
import bowline.World.ExtendedFault;
import bowline.World.Fault;
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.function.Consumer;
import java.util.stream.*;
import org.junit.jupiter.api.Test;

/** The class World: single faults, crashes inside a step, the store, commands and several engines on a node. */
final class WorldFaultsTest {
    private static final Duration TENTH = Duration.ofMillis(100);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration LONG = Duration.ofSeconds(10);

    private static final class Keeper implements Handler {
        String kept = "";

        Keeper(Engine engine) {
            engine.subscribe("orders", new SubscribeOptions().fromFirst());
        }

        @Override
        public void onMessage(Message message) {
            kept += (char) message.getByte(0);
        }
    }

    /** Stores and echoes each message, and saves its state as it ends. */
    private record Clerk(World world, Engine engine) implements Closeable {
        static World.Node<Clerk> start(World world) {
            return world.start(config("clerk"), engine -> new Clerk(world, engine), Clerk::step);
        }

        void step() throws IOException {
            final List<byte[]> messages = new ArrayList<>();
            engine.await();
            engine.poll(message -> messages.add(new byte[] {message.getByte(0)}));
            for (final byte[] message : messages) {
                world.store("clerk").write("before", message);
                world.crashPoint("booked");
                world.store("clerk").write("after", message);
                engine.peer("a").send(message);
            }
            while (world.hasCrashed()) {
                engine.poll(message -> { });
            }
        }

        @Override
        public void close() throws IOException {
            world.store("clerk").write("state", "saved".getBytes());
            world.store("clerk").sync();
            assertFalse(world.hasCrashed());
        }
    }

    private static Config config(String name) {
        return new Config().set("name", name).set("device", "host");
    }

    private static void send(World.Node<?> from, String to, String text) {
        assertTrue(from.engine().peer(to).send(text.getBytes()) > 0);
    }

    private static List<String> read(WorldStore store, String... keys) {
        return Stream.of(keys).map(key -> new String(store.read(key))).toList();
    }

    /** test.sh has the JVM abort when it runs out of memory. */
    public static void main(String[] words) {
        final World world = new World(4711);
        world.start(config("a"));
        world.pause("a");
        System.out.println(new byte[1 << 30].length);
    }

    @Test
    void aCutInOneDirectionOutlastsTheEndOfAnotherFault() {
        World.test(1, world -> {
            final var a = world.start(config("a"), Keeper::new);
            final var b = world.start(config("b"), Keeper::new);
            world.runFor(SECOND);
            send(b, "a", "1");
            world.runFor(SECOND);
            final long cut = world.beginFault(new FaultSpec(ExtendedFault.ONE_WAY_CUT, "a").others("b"));
            final long stuck = world.beginFault(new FaultSpec(ExtendedFault.STUCK_PROGRAM, "a"));
            send(b, "a", "2");
            send(a, "b", "3");
            world.runFor(TENTH);
            assertEquals("1", a.program().kept);
            world.endFault(stuck);
            world.runFor(TENTH);
            assertEquals(List.of("12", ""), List.of(a.program().kept, b.program().kept));
            world.endFault(cut);
            assertTrue(world.runUntil(() -> b.program().kept.equals("3"), LONG));
        });
    }

    @Test
    void theOpenFaultsAreListedAsTheyWereGiven() {
        World.test(1, world -> {
            world.start(config("a"));
            world.start(config("b"));
            world.runFor(SECOND);
            final long id = world.beginFault(new FaultSpec(ExtendedFault.SLOW_LINK, "a").others("b").share(0.25)
                .time(TENTH).bitsPerSecond(1_000_000).bufferBytes(3000).burstBytes(2000));
            world.beginFault(new FaultSpec(ExtendedFault.CRASH_IN_STEP, "b").point("booked").skip(3));
            world.partition(List.of("a", "b"), List.of("etcd"));
            assertThrows(BowlineException.class, () -> world.beginFault(new FaultSpec(Fault.PAUSE, "nobody")));
            assertThrows(BowlineException.class, () -> new FaultSpec(ExtendedFault.CRASH_IN_STEP, "a").skip(-1));

            final List<OpenFault> open = world.faults();
            assertEquals(List.of(List.of("a"), List.of("b"), List.of("a", "b")),
                open.stream().map(it -> it.fault().nodes()).toList());
            final FaultSpec link = open.get(0).fault();
            assertEquals(new OpenFault(id, link, open.get(0).text(), SECOND, 0), open.get(0));
            assertEquals(List.of(ExtendedFault.SLOW_LINK, List.of("b"), 0.25, TENTH, 1_000_000L, 3000L, 2000L),
                List.of(link.kind(), link.others(), link.share(), link.time(), link.bitsPerSecond(),
                    link.bufferBytes(), link.burstBytes()));
            assertEquals(List.of("booked", 3L), List.of(open.get(1).fault().point(), open.get(1).fault().skip()));
            assertTrue(open.get(1).text().contains("booked"));
        });
    }

    @Test
    void randomFaultsHaveTheSelectedKinds() {
        assertEquals(9, Fault.values().length);
        for (final World.FaultKind first : List.<World.FaultKind>of(Fault.LOSS, ExtendedFault.ETCD_CUT)) {
            World.test(1, world -> {
                world.start(config("a"));
                world.startRandomFaults(new World.RandomFaults().kinds(first, ExtendedFault.SLOW_DISK).staying(1));
                world.runFor(SECOND.multipliedBy(10));
                assertEquals(Set.of(first, ExtendedFault.SLOW_DISK),
                    world.faults().stream().map(it -> it.fault().kind()).collect(Collectors.toSet()));
            });
        }
    }

    @Test
    void randomFaultsCanStayAndAreExtendedOnlyOnRequest() {
        for (final boolean isExtended : List.of(false, true)) {
            World.test(1, world -> {
                world.start(config("a"));
                world.start(config("b"));
                final var faults = new World.RandomFaults().every(TENTH).keepRunning("a", "b").staying(1);
                world.startRandomFaults(isExtended ? faults.extended() : faults);
                world.runFor(SECOND.multipliedBy(2));
                world.stopRandomFaults();
                final var staying = world.faults().stream().map(it -> it.fault().kind()).toList();
                world.runFor(LONG);
                assertEquals(staying, world.faults().stream().map(it -> it.fault().kind()).toList());
                assertEquals(isExtended, staying.stream().anyMatch(ExtendedFault.class::isInstance));
            });
        }
    }

    @Test
    void nothingCountsAfterACrashInsideAStep() {
        World.test(1, world -> {
            final var a = world.start(config("a"), Keeper::new);
            final var clerk = Clerk.start(world);
            final long fault =
                world.beginFault(new FaultSpec(ExtendedFault.CRASH_IN_STEP, "clerk").point("booked").skip(1));
            world.runFor(SECOND);
            for (final String text : List.of("1", "2")) {
                send(a, "clerk", text);
                world.runFor(SECOND);
            }
            assertEquals(List.of("2", "1", ""), read(world.store("clerk"), "before", "after", "state"));
            assertEquals("1", a.program().kept);
            assertEquals(SECOND.multipliedBy(3), world.elapsed());
            assertFalse(clerk.isUp());
            world.endFault(fault);
            assertTrue(clerk.isUp());
        });
    }

    @Test
    void theCallsOfTheEngineAreCrashPoints() {
        for (final String point : List.of("wait", "send", "poll")) {
            World.test(1, world -> {
                final var node = world.start(config("a"), engine -> engine, engine -> {
                    engine.await();
                    engine.publish("t").send(new byte[1]);
                    engine.poll(message -> { });
                });
                world.beginFault(new FaultSpec(ExtendedFault.POWER_CUT_IN_STEP, "a").point(point));
                world.runFor(SECOND);
                assertFalse(node.isUp(), point);
            });
        }
    }

    @Test
    void cleanupCountsOnlyAfterAnOrderlyStop() {
        World.test(1, world -> {
            final List<String> states = new ArrayList<>();
            for (final Consumer<String> end : List.<Consumer<String>>of(world::crash, world::cutPower, world::stop)) {
                Clerk.start(world);
                end.accept("clerk");
                states.addAll(read(world.store("clerk"), "state"));
            }
            assertEquals(List.of("", "", "saved"), states);
        });
    }

    @Test
    void aStoreHasTheFaultsOfItsDiskAndEndsWithItsWorld() {
        World.test(1, world -> {
            world.start(config("a"));
            final WorldStore store = world.store("a");
            final String[] keys = IntStream.range(0, 30).mapToObj(Integer::toString).toArray(String[]::new);
            for (final String value : List.of("synced", "new")) {
                store.sync();
                for (final String key : keys) {
                    store.write(key, value.getBytes());
                }
            }
            world.setDiskFull("a", true);
            assertThrows(IOException.class, () -> store.write("0", new byte[1]));
            world.cutPower("a");
            assertEquals(Set.of("synced", "new"), Set.copyOf(read(store, keys)));
            world.remove("a");
            world.start(config("a"));
            assertEquals(List.of(""), read(store, "0"));
            world.close();
            assertEquals(Status.CLOSED, assertThrows(BowlineException.class, store::sync).status());
        });
    }

    @Test
    void anOperatorForcesAReplicaToLead() {
        World.test(1, world -> {
            for (final String name : List.of("r1", "r2")) {
                world.start(config(name).set("journal", "journal").set("replicas", "orders=r1,r2"));
            }
            final var gateway = world.start(config("gateway"), Keeper::new);
            final Publisher orders = gateway.engine().publish("orders", new PublishOptions().submit(true));
            world.runFor(SECOND);
            orders.send("1".getBytes());
            for (final String name : List.of("r2", "r1")) {
                world.runFor(LONG);
                world.crash(name);
            }
            world.restart("r2");
            orders.send("2".getBytes());
            world.runFor(LONG);
            assertEquals("1", gateway.program().kept);
            assertTrue(world.ctl("r2", "no JSON").contains("\"ok\":false"));
            assertTrue(world.ctl("r2", "{\"command\":\"force-leader\",\"topic\":\"orders\"}").contains("\"ok\":true"));
            assertTrue(world.runUntil(() -> gateway.program().kept.equals("12"), LONG));
        });
    }

    @Test
    void aSecondEngineEndsAndRestartsWithItsProgramWithoutHelperThreads() {
        record Relay(Engine first, Engine second) {
            void step() {
                second.await();
                second.poll(message -> first.peer("a").send(new byte[] {message.getByte(0)}));
                first.poll(message -> { });
            }
        }
        World.test(1, world -> {
            final var a = world.start(config("a"), Keeper::new);
            final var relay =
                world.start(config("first"), first -> new Relay(first, Engine.start(config("second"))), Relay::step);
            assertTrue(Thread.getAllStackTraces().keySet().stream().noneMatch(it -> it.getName().contains("bowline")));
            for (final Consumer<String> end : List.<Consumer<String>>of(world::crash, world::stop, world::cutPower)) {
                world.runFor(LONG);
                send(a, "second", "x");
                world.runFor(SECOND);
                final Engine second = relay.program().second();
                end.accept("first");
                assertEquals(Status.CLOSED, assertThrows(BowlineException.class, second::describe).status());
                world.restart("first");
            }
            assertEquals("xxx", a.program().kept);
        });
    }
}
