import java.lang.foreign.Arena;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

import bowline.Bowline;
import bowline.BowlineException;
import bowline.Claim;
import bowline.Config;
import bowline.Engine;
import bowline.EventKind;
import bowline.JournalEntry;
import bowline.JournalReader;
import bowline.Message;
import bowline.Outlet;
import bowline.Peer;
import bowline.Publisher;
import bowline.Sender;
import bowline.Status;

/** The tests that need a JVM of their own: see test.sh. */
final class Operation {
    private static final Path FOLDER = Tests.newFolder();

    public static void main(String[] words) throws Exception {
        for (final String name : words) {
            Operation.class.getDeclaredMethod(name).invoke(null);
        }
    }

    private static Config config(String name) {
        return Tests.config(FOLDER, name);
    }

    static void loadTwice() throws Exception {
        final URL[] path = {Bowline.class.getProtectionDomain().getCodeSource().getLocation()};
        try (URLClassLoader other = new URLClassLoader(path, null)) {
            Tests.expect(Bowline.version(), other.loadClass("bowline.Bowline").getMethod("version").invoke(null));
        }
    }

    static void checked() {
        try (Node a = new Node(config("a").set("journal", FOLDER.resolve("journal").toString()))) {
            final Publisher topic = a.engine.publish("md");
            final Claim first = topic.tryClaim(0);
            first.commit();
            final Claim second = topic.tryClaim(0);
            Tests.refused(Status.WRONG_STATE, first::commit);
            second.commit();
            List.of("buy", "sell").forEach(text -> a.engine.peer("a").send(text.getBytes()));
            for (final List<Message> kept = new ArrayList<>(); kept.size() < 2;) {
                a.poll(message -> {
                    kept.forEach(it -> Tests.refused(Status.WRONG_STATE, it::text));
                    kept.add(message);
                }, 256);
            }
        }
        try (JournalReader reader = JournalReader.open(FOLDER.resolve("journal"), "md")) {
            final JournalEntry first = reader.next();
            Tests.expect(reader.next().number(), 2L);
            Tests.refused(Status.WRONG_STATE, first::number);
        }
    }

    static void closedSegment() throws Exception {
        final Arena arena = Arena.ofShared();
        final ByteBuffer buffer = arena.allocate(1000).asByteBuffer();
        try (Node a = new Node(config("segment")); Sender sender = Tests.fullSender(a.engine.peer("segment"))) {
            final var sent = Tests.parked(() -> Tests.thrown(IllegalStateException.class,
                () -> sender.send(buffer, Duration.ofMinutes(1))));
            closeBetweenAccesses(arena);
            sent.result().join();
            Tests.thrown(IllegalStateException.class, () -> a.engine.peer("segment").send(buffer));
        }
    }

    /** The JDK refuses to close an arena while another thread reads it, as a waiting send does now and then. */
    static void closeBetweenAccesses(final Arena arena) {
        final long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
        while (true) {
            try {
                arena.close();
                return;
            } catch (final IllegalStateException refusal) {
                if (System.nanoTime() - deadline > 0) {
                    throw refusal;
                }
                Thread.yield();
            }
        }
    }

    static void log() throws InterruptedException {
        final BlockingQueue<LogRecord> lines = new LinkedBlockingQueue<>();
        final Logger logger = Logger.getLogger("bowline.lost");
        logger.setFilter(line -> !lines.add(line));
        try (Node a = new Node(config("lost").set("log_level", "info")); Node b = new Node(config("b"))) {
            a.connect(b);
        }
        Tests.expect(lines.stream().anyMatch(it -> it.getLevel() == Level.INFO), true);
        lines.clear();
        try (Node a = new Node(config("lost").set("log_level", "info").set("log_format", "json"));
             Node b = new Node(config("b"))) {
            a.connect(b);
        }
        Tests.expect(lines.size(), 0);
        logger.setFilter(null);
        Tests.thrown(BowlineException.class, () -> Engine.start(config("a b")));
        for (final Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().startsWith("bowline-")) {
                thread.join();
            }
        }
    }

    static void ownerEnds() throws InterruptedException {
        final BlockingQueue<LogRecord> lines = new LinkedBlockingQueue<>();
        final Logger logger = Logger.getLogger("bowline.b");
        logger.setFilter(line -> !lines.add(line));
        final List<Engine> engines = new ArrayList<>();
        final CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        Tests.onAnotherThread(() -> {
            engines.add(Engine.start(Tests.config(Tests.newFolder(), "detached")));
            engines.get(0).detach();
        });
        new Thread(() -> {
            engines.add(Engine.start(config("b").set("mode", "dedicated").set("idle_sleep", "5ms")));
            mayEnd.join();
        }, "worker").start();
        try (Node a = new Node(config("a"))) {
            final Peer peer = a.engine.peer("b");
            peer.send("order".getBytes());
            Node.until(() -> peer.status().acknowledged() == 1, a);
            mayEnd.complete(null);
            final String why = lines.poll(1, TimeUnit.MINUTES).getMessage();
            Tests.expect(why.contains("its thread 'worker' had ended"), true);
            Tests.expect(Tests.thrown(BowlineException.class, engines.get(1)::attach).getMessage(), why);
            Node.until(() -> a.has(EventKind.UNDELIVERED), a);
            Tests.expect(a.events(EventKind.UNDELIVERED).get(0).uncertain(), false);
            Engine.start(config("b")).close();
        }
        engines.get(0).attach();
        engines.get(0).close();
        logger.setFilter(null);
    }

    static void heldSender() {
        try (Node a = new Node(config("held").set("on_undelivered", "hold").set("give_up", "10ms"));
             Sender sender = a.engine.peer("absent").openSender()) {
            Node.until(() -> sender.send(new byte[1], Duration.ZERO) == Outlet.BACK_PRESSURED, a);
            Tests.onAnotherThread(() -> sender.send(new byte[1], Duration.ofDays(1)));
            Tests.expect(sender.takeReport().isPresent(), true);
        }
    }

    private static Engine withHook(String name) {
        final Engine engine = Engine.start(config(name).set("mode", "dedicated"));
        final Thread owner = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            engine.close();
            if (!name.equals("exits")) {
                Tests.refused(Status.CLOSED, engine::health);
                Node.until(() -> !owner.isAlive());
            }
            System.out.println("hook of " + name);
        }));
        return engine;
    }

    /** Four owners: one has ended, one reads stop requests, one does not, and one exits. */
    static void hooks() {
        Tests.onAnotherThread(() -> withHook("ended"));
        for (final boolean reads : List.of(true, false)) {
            final CompletableFuture<Void> runs = new CompletableFuture<>();
            new Thread(() -> {
                try (Engine engine = withHook("reads-" + reads)) {
                    while (!(reads && engine.stopRequested())) {
                        runs.complete(null);
                        engine.await();
                        engine.poll(message -> { });
                    }
                    engine.stop(message -> { });
                    System.out.println("stopped by its owner");
                } catch (BowlineException error) {
                    System.out.println(error.getMessage());
                }
            }).start();
            runs.join();
        }
        withHook("exits");
        System.exit(0);
    }
}
