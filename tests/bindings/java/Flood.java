import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;

import com.sun.management.ThreadMXBean;

import bowline.Bowline;
import bowline.Claim;
import bowline.EventKind;
import bowline.Handler;
import bowline.JournalEntry;
import bowline.JournalReader;
import bowline.Message;
import bowline.Peer;
import bowline.PublishOptions;
import bowline.Publisher;
import bowline.Reply;
import bowline.Sender;
import bowline.SubscribeOptions;

/** Sends over a million messages in every way and reads them. That may allocate nothing, and cause no collection. */
final class Flood implements Handler {
    private static final int WAYS = 6;
    private static final int ROUNDS = 200_000;
    private static final int WARM_UP_ROUNDS = 20_000;
    private static final Duration BRIEFLY = Duration.ofNanos(1);
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final Path folder = Tests.newFolder();
    private final Node a = new Node(Tests.config(folder, "a").set("journal", folder.resolve("journal").toString()));
    private final Node b = new Node(Tests.config(folder, "b"));
    private final Peer peer = a.connect(b);
    private final Sender sender = peer.openSender();
    private final Publisher topic = a.engine.publish("md", new PublishOptions().holdForAll(true).timestamps(true));
    private final byte[] array = new byte[64];
    private final ByteBuffer direct = ByteBuffer.allocateDirect(64);
    private long sent;
    private long received;

    public static void main(String[] words) {
        final Flood flood = new Flood();
        flood.b.engine.subscribe("md", new SubscribeOptions().fromFirst());
        Node.until(() -> !flood.topic.subscribers().isEmpty(), flood.a, flood.b);
        flood.send(WARM_UP_ROUNDS);
        expectNoGarbage(() -> flood.send(ROUNDS));
        Tests.expect(flood.received, (long) WAYS * (WARM_UP_ROUNDS + ROUNDS));
        flood.requests();
        flood.a.engine.stop(flood, Duration.ZERO);
        try (JournalReader reader = JournalReader.open(flood.folder.resolve("journal"), "md")) {
            read(reader, WARM_UP_ROUNDS);
            expectNoGarbage(() -> read(reader, ROUNDS));
        }
        flood.orderFlow();
    }

    private void requests() {
        final Duration timeout = Duration.ofMinutes(1);
        final Consumer<Reply> onReply = reply -> received += reply.length() / array.length;
        final Handler server = it -> it.peer().answer(it.request().id(), array);
        expectNoGarbageOnceWarm(() -> {
            for (final long end = sent + 1000; received < end;) {
                sent += sent == received && peer.request(array, timeout, onReply) > 0 ? 1 : 0;
                a.engine.await(BRIEFLY);
                a.engine.poll(this);
                b.engine.poll(server);
            }
        });
    }

    private void orderFlow() {
        final Path group = Tests.newFolder();
        final Node r1 = replica(group, "r1");
        final Node r2 = replica(group, "r2");
        final Publisher orders = r1.engine.publish("orders", new PublishOptions().submit(true));
        final Publisher reports = r2.engine.publish("reports", new PublishOptions().submit(true).service("ledger"));
        r2.engine.subscribe("orders", new SubscribeOptions().fromFirst());
        Node.until(() -> r1.has(EventKind.SUBMITTER_READY) && r2.has(EventKind.SUBMITTER_READY), r1, r2);
        final Handler service = order -> {
            reports.setCause(order.number());
            reports.sendKeyed(Bowline.symbolKey(order.submitter()), order);
        };
        sent = 0;
        expectNoGarbageOnceWarm(() -> {
            for (final long end = sent + 1000; reports.committed() < end;) {
                sent += sent < end && orders.send(array) > 0 ? 1 : 0;
                r1.engine.poll(r1);
                r2.engine.poll(service);
            }
        });
    }

    private static Node replica(Path group, String name) {
        return new Node(Tests.config(group, name).set("journal", group.resolve(name).toString())
            .set("replicas", "orders=r1,r2,reports=r1,r2").set("failover_after", "30s"));
    }

    private static void expectNoGarbageOnceWarm(Runnable work) {
        work.run();
        expectNoGarbage(work);
    }

    private static long collections() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
            .mapToLong(GarbageCollectorMXBean::getCollectionCount).sum();
    }

    private static void expectNoGarbage(Runnable work) {
        final long collections = collections();
        final long before = THREADS.getCurrentThreadAllocatedBytes();
        work.run();
        final long bytes = THREADS.getCurrentThreadAllocatedBytes() - before;
        System.out.println("allocated " + bytes + " bytes, with " + (collections() - collections) + " collections");
        // The JVM makes a class's constant strings when it compiles it. One object for each poll would be far more.
        Tests.expect(bytes < 4096 && collections() == collections, true);
    }

    private static void read(JournalReader reader, int count) {
        for (int i = 0; i < count; ++i) {
            final JournalEntry entry = reader.next();
            if (entry.kind() != JournalEntry.Kind.MESSAGE || entry.key() != 7 || entry.length() != 64) {
                throw new AssertionError("entry " + entry.number());
            }
        }
    }

    private void send(int rounds) {
        for (final long end = sent + (long) WAYS * rounds; received < end;) {
            for (int burst = 0; burst < 50 && sent < end && sendOne(); ++burst) {
                ++sent;
            }
            a.engine.poll(this);
            b.engine.await(Duration.ZERO);
            b.engine.poll(this);
            peer.handled();
            sender.takeReport();
        }
    }

    private boolean sendOne() {
        return switch ((int) (sent % WAYS)) {
            case 0 -> peer.send(array) > 0;
            case 1 -> peer.send(direct) > 0;
            case 2 -> sender.send(array, Duration.ZERO) > 0;
            case 3 -> topic.sendKeyed(7, direct) > 0;
            case 4 -> peer.sendNow(direct) > 0;
            default -> {
                final Claim claim = peer.tryClaim(64);
                yield claim != null && claim.putBytes(0, array, 0, 64).commit() > 0;
            }
        };
    }

    @Override
    public void onMessage(Message it) {
        it.getBytes(0, array, 0, it.length());
        if (it.getLong(56) != 0 || !it.peer().name().equals("a") || (it.topic() != null) != it.hasKey()) {
            throw new AssertionError("message " + it.number());
        }
        ++received;
    }
}
