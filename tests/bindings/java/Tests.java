import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.LongStream;

import bowline.Bowline;
import bowline.BowlineException;
import bowline.Claim;
import bowline.Config;
import bowline.Engine;
import bowline.Event;
import bowline.EventKind;
import bowline.Handler;
import bowline.JournalEntry;
import bowline.JournalLog;
import bowline.JournalReader;
import bowline.ListedTopic;
import bowline.MergedJournalReader;
import bowline.Message;
import bowline.Outlet;
import bowline.Peer;
import bowline.PublishOptions;
import bowline.Publisher;
import bowline.PublisherStatus;
import bowline.Reply;
import bowline.Request;
import bowline.Sender;
import bowline.Status;
import bowline.SubscribeOptions;
import bowline.SubscriberStatus;
import bowline.Subscription;
import bowline.SubscriptionStatus;
import bowline.TopicPosition;

/** What only Java has. Each method whose name begins with "test" gets two new nodes, once in each mode. */
final class Tests {
    private final Path folder = newFolder();
    private final Path journal = folder.resolve("journal");
    private final Node a;
    private final Node b;

    private Tests(String mode) {
        a = new Node(config(folder, "a").set("mode", mode).set("journal", journal.toString()));
        b = new Node(config(folder, "b").set("mode", mode).set("arrival_times", "on"));
    }

    public static void main(String[] words) throws Exception {
        int passed = 0;
        for (final Method method : Tests.class.getDeclaredMethods()) {
            for (final String mode : method.getName().startsWith("test") ? List.of("inline", "dedicated")
                : List.<String>of()) {
                System.out.println(method.getName() + " " + mode);
                final Tests tests = new Tests(mode);
                method.invoke(tests);
                tests.a.engine.close();
                tests.b.engine.close();
                ++passed;
            }
        }
        expect(passed > 0, true);
    }

    static Path newFolder() {
        try {
            return Files.createTempDirectory(Path.of("").toAbsolutePath(), "t");
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    static Config config(Path folder, String name) {
        return new Config().set("name", name).set("device", "host:" + folder.resolve("host")).set("peers_max", 4)
            .set("suspect_after", "60s").set("give_up", "120s").set("idle_sleep", "200us")
            .set("control_socket", "none").set("log_level", "error");
    }

    static void expect(Object found, Object wanted) {
        if (!Objects.equals(found, wanted)) {
            throw new AssertionError("expected " + wanted + ", found " + found);
        }
    }

    static <T extends Throwable> T thrown(Class<T> type, Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | Error error) {
            return type.cast(error);
        }
        throw new AssertionError("expected a " + type.getName());
    }

    static void refused(Status status, Runnable... calls) {
        for (final Runnable call : calls) {
            expect(thrown(BowlineException.class, call).status(), status);
        }
    }

    static void onAnotherThread(Runnable work) {
        CompletableFuture.runAsync(work, task -> new Thread(task).start()).join();
    }

    record Task<T>(Thread thread, CompletableFuture<T> result) {
    }

    /** Starts a thread, and returns once that is inside a method of this name. */
    private static <T> Task<T> inside(String method, Supplier<T> work) {
        final Thread[] thread = {null};
        final CompletableFuture<T> result = CompletableFuture.supplyAsync(work, task -> thread[0] = new Thread(task));
        thread[0].start();
        Node.until(() -> List.of(thread[0].getStackTrace()).stream().anyMatch(it -> it.getMethodName().equals(method)));
        return new Task<>(thread[0], result);
    }

    /** Parking is what frees the carrier of a virtual thread. */
    static <T> Task<T> parked(Supplier<T> work) {
        return inside("parkNanos", work);
    }

    static Sender fullSender(Peer peer) {
        final Sender sender = peer.openSender(4096);
        Node.until(() -> sender.send(new byte[1000], Duration.ofDays(1)) < 0);  // the owner does not wait
        return sender;
    }

    /** Stops without waiting for b, which this thread cannot poll meanwhile. */
    private void stopA() {
        a.engine.stop(a, Duration.ZERO);
    }

    void testEverythingThrowsAfterTheClose() {
        final Engine engine = a.engine;
        final Peer peer = a.connect(b);
        final Publisher topic = engine.publish("md");
        final Subscription subscription = engine.subscribe("md");
        final Sender sender = peer.openSender();
        final Claim claim = topic.tryClaim(8);
        engine.close();
        refused(Status.CLOSED, () -> engine.poll(a), engine::await, () -> engine.stop(a), engine::stopRequested,
            engine::peers, () -> engine.peer("b"), () -> engine.publish("x"), () -> engine.subscribe("x"),
            engine::health, engine::view, engine::topicList, engine::isTopicListComplete, () -> engine.cancelRequest(1),
            () -> engine.requestTopicList(">"), () -> engine.installView(List.of()), topic::committed, topic::synced,
            () -> peer.answer(1, new byte[1]), () -> peer.request(new byte[1], Duration.ZERO, reply -> { }),
            engine::members, engine::counters, engine::describe, engine::attach, engine::detach, engine::breakPoll,
            () -> engine.reload(new Config()), () -> peer.send(new byte[1]), () -> peer.send(ByteBuffer.allocate(1)),
            () -> peer.tryClaim(1), peer::transmit, peer::openSender, peer::status, peer::handled, peer::claimMax,
            () -> peer.sendNow(new byte[1]), () -> peer.sendNow(ByteBuffer.allocate(1)),
            () -> peer.withdraw(1), () -> topic.sendKeyed(1, new byte[1]), () -> topic.tryClaimKeyed(1, 1),
            topic::epoch, topic::messageMax, topic::requestSync, topic::status, topic::submitterStatus,
            topic::journalError, topic::subscribers, subscription::positions, subscription::holdUntilStored,
            () -> subscription.markStored(List.of()), subscription::addKeys, subscription::removeKeys,
            subscription::reportInitialValues, subscription::includeClosedTopics, subscription::status,
            () -> sender.send(new byte[1], Duration.ZERO));
        refused(Status.WRONG_STATE, () -> claim.putLong(0, 1), claim::commit, claim::address);
        List.<Runnable>of(claim::close, topic::close, subscription::close, sender::close, sender::close, engine::wake,
            engine::requestStop).forEach(Runnable::run);
        refused(Status.CLOSED, sender::handled, sender::acknowledged, sender::takeReport);
    }

    void testAKeptMessageThrows() {
        a.sendBacklog(b, 2);
        final List<Message> kept = new ArrayList<>();
        b.engine.poll(message -> {
            kept.add(message);
            onAnotherThread(() -> refused(Status.WRONG_STATE, message::text));
            thrown(IndexOutOfBoundsException.class, () -> message.getShort(0));
            thrown(IndexOutOfBoundsException.class, () -> message.getByte(-1));
        });
        final Message it = kept.get(0);
        final Runnable[] uses = {it::text, it::number, it::peer, it::topic, it::address, () -> it.getByte(0)};
        refused(Status.WRONG_STATE, uses);
        refused(Status.WRONG_STATE, () -> b.engine.peer("a").send(it));
        b.close();
        refused(Status.WRONG_STATE, uses);
    }

    void testAMessageBelongsToTheEnginesCurrentOwner() {
        a.sendBacklog(b, 3);
        final List<Message> kept = new ArrayList<>();
        while (kept.isEmpty()) {
            b.poll(kept::add, 1);
        }
        b.engine.detach();
        final CompletableFuture<String> read = new CompletableFuture<>();
        final CompletableFuture<Void> tried = new CompletableFuture<>();
        final CompletableFuture<Void> other = CompletableFuture.runAsync(() -> {
            b.engine.attach();
            while (!read.isDone()) {
                b.engine.poll(message -> {
                    read.complete(message.text());
                    tried.join();
                });
            }
            b.engine.detach();
        }, task -> new Thread(task).start());
        try {
            expect(CompletableFuture.anyOf(read, other).join(), "3");
            refused(Status.WRONG_STATE, kept.get(0)::text);
        } finally {
            tried.complete(null);
        }
        other.join();
        b.engine.attach();
    }

    void testAClaimEndsAtTheNextCall() {
        final Peer peer = a.connect(b);
        final Publisher topic = a.engine.publish("md");
        for (final Runnable call : List.<Runnable>of(() -> a.engine.poll(a), peer::transmit, () -> topic.tryClaim(1))) {
            final Claim claim = peer.tryClaim(8);
            thrown(IndexOutOfBoundsException.class, () -> claim.putLong(1, 0));
            call.run();
            refused(Status.WRONG_STATE, () -> claim.putLong(0, 0), claim::commit);
        }
        refused(Status.INVALID_ARGUMENT, () -> peer.tryClaim(-1));
        expect(peer.tryClaim(0).commit(), 1L);
        Node.until(() -> peer.handled() == 1, a, b);
    }

    void testAClaimEndsWithItsOwner() throws InterruptedException {
        final Peer peer = a.connect(b);
        a.engine.detach();
        final CompletableFuture<Claim> left = new CompletableFuture<>();
        final Thread thread = new Thread(() -> {
            a.engine.attach();
            left.complete(peer.tryClaim(8));
        });
        thread.start();
        thread.join();
        final Claim claim = left.getNow(null);
        refused(Status.WRONG_STATE, () -> claim.putLong(0, 0), claim::commit);
        a.engine.attach();
        refused(Status.WRONG_STATE, () -> claim.putLong(0, 0), claim::commit);
        expect(peer.send("first".getBytes()), 1L);
        Node.until(() -> b.texts().equals("first"), a, b);
    }

    void testEveryWayToWriteAndRead() {
        final Peer peer = a.connect(b);
        peer.tryClaim(25).putByte(0, (byte) 1).putShort(1, (short) 2).putInt(3, 3).putLong(7, -4).putDouble(15, 0.5)
            .putBytes(23, ByteBuffer.wrap("-ok".getBytes()), 1, 2).commit();
        final ByteBuffer tail = ByteBuffer.allocate(2);
        while (tail.get(0) == 0) {
            a.poll(a, 256);
            b.poll(it -> {
                expect(List.of(it.getByte(0), it.getShort(1), it.getInt(3), it.getLong(7), it.getDouble(15)),
                    List.of((byte) 1, (short) 2, 3, -4L, 0.5));
                expect(it.getByte(3), (byte) 3);  // little-endian
                it.getBytes(23, tail, 0, 2);
            }, 256);
        }
        expect(new String(tail.array()), "ok");
        final ByteBuffer direct = ByteBuffer.allocateDirect(4).put("-two".getBytes()).position(1);
        peer.send("-one-".getBytes(), 1, 3);
        peer.send(direct);
        peer.send(direct.slice().position(1).asReadOnlyBuffer());
        peer.send(ByteBuffer.wrap("-heap".getBytes()).position(1).asReadOnlyBuffer());
        thrown(IndexOutOfBoundsException.class, () -> peer.send(new byte[2], 1, 2));
        Node.until(() -> peer.handled() == 5, a, b);
        expect(b.texts(), "one two wo heap");
        expect(direct.position(), 1);
    }

    void testSendNowNeedsNoPoll() {
        final Peer peer = a.sendBacklog(b, 1);
        expect(peer.sendNow("two".getBytes()), 2L);
        expect(peer.sendNow("-three-".getBytes(), 1, 5), 3L);
        expect(peer.sendNow(ByteBuffer.allocateDirect(5).put("-four".getBytes()).position(1)), 4L);
        final Claim claim = peer.tryClaim(1);
        refused(Status.TOO_LARGE, () -> peer.sendNow(new byte[(16 << 20) + 1]));
        refused(Status.WRONG_STATE, claim::commit);
        Node.until(() -> b.texts().equals("1 two three four"), b);

        b.engine.peer("a").send("five".getBytes());
        while (b.messages.size() == 4) {
            b.poll(b, 256);
            a.poll(message -> {
                expect(peer.sendNow(message), 5L);
                Node.until(() -> b.texts().endsWith("five"), b);
            }, 256);
        }
    }

    void testAHandlerMayReplyAndBreakButNotPollOrClose() {
        a.connect(b);
        // The view with a may come after a is up, and the poll below would count that event.
        Node.until(() -> b.events(EventKind.VIEW_CHANGED).stream().anyMatch(it -> it.first() > 1), a, b);
        a.sendBacklog(b, 4);
        final Engine engine = b.engine;
        expect(engine.poll(message -> {
            refused(Status.WRONG_STATE, () -> engine.poll(b), engine::await, () -> engine.stop(b), engine::close,
                engine::detach);
            message.peer().send(message);
            engine.breakPoll();
        }), 1);
        Node.until(() -> a.texts().equals("2"), a);  // b has transmitted the reply without another poll
        Node.until(() -> b.texts().equals("1 3 4"), b);
        refused(Status.WRONG_STATE, engine::breakPoll);
    }

    void testASlowHandlerEndsThePollOfAnInlineEngine() {
        final Path group = newFolder();
        try (Node sender = new Node(config(group, "a").set("heartbeat", "20ms"));
             Node slow = new Node(config(group, "b").set("heartbeat", "20ms"))) {
            final Peer peer = sender.sendBacklog(slow, 1000);
            final int count = slow.engine.poll(message -> {
                slow.onMessage(message);
                LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
            }, Integer.MAX_VALUE);
            expect(count > 0 && count < 999, true);
            Node.until(() -> peer.handled() == 1000, sender, slow);
            expect(slow.messages.stream().map(Node.Copy::number).toList(),
                LongStream.rangeClosed(1, 1000).boxed().toList());
        }
    }

    void testAHandlerThatThrowsInAStopGetsTheRest() {
        final Peer peer = a.sendBacklog(b, 5);
        expect(thrown(AssertionError.class, () -> b.engine.stop(message -> {
            b.onMessage(message);
            throw new AssertionError(message.text());
        })).getMessage(), "2");
        expect(b.texts(), "1 2 3 4 5");
        Node.until(() -> peer.handled() == 5, a);
        expect(a.has(EventKind.UNDELIVERED), false);
    }

    void testAHandlerThatThrowsAtAnEventLosesNothing() {
        final Peer peer = a.engine.peer("b");
        peer.send("first".getBytes());
        thrown(StackOverflowError.class, () -> {
            for (;;) {
                a.poll(a, 256);
                b.poll(new Handler() {
                    @Override
                    public void onMessage(Message message) {
                        b.onMessage(message);
                    }

                    @Override
                    public void onEvent(Event event) {
                        throw new StackOverflowError();
                    }
                }, 256);
            }
        });
        Node.until(() -> peer.handled() == 1, a, b);
        expect(b.texts(), "first");
    }

    void testAHandlerMayCancelAndThrow() {
        final Publisher one = a.engine.publish("one");
        final Publisher two = a.engine.publish("two");
        final Subscription first = b.engine.subscribe("one", new SubscribeOptions().fromFirst());
        final Subscription second = b.engine.subscribe("two", new SubscribeOptions().fromFirst());
        Node.until(() -> b.events(EventKind.TOPIC_STARTED).size() == 2, a, b);
        for (int i = 0; i < 3; ++i) {
            one.send(new byte[0]);
            two.send(Integer.toString(i).getBytes());
        }
        while (b.messages.size() < 3) {
            a.poll(a, 256);
            try {
                b.poll(message -> {
                    if (message.subscriptionId() == second.id()) {
                        b.onMessage(message);
                    }
                    first.close();
                    throw new ArithmeticException();
                }, 256);
            } catch (ArithmeticException expected) {
                refused(Status.CLOSED, first::positions);
            }
        }
        expect(b.texts(), "0 1 2");
    }

    void testOtherThreadsMayWakeAndTakeOver() throws InterruptedException {
        final Engine engine = a.engine;
        final Peer peer = a.connect(b);
        onAnotherThread(() -> refused(Status.WRONG_THREAD, () -> engine.poll(a), () -> peer.send(new byte[1]),
            engine::close, engine::attach));
        engine.detach();
        refused(Status.WRONG_THREAD, peer::status);
        final CompletableFuture<Long> sent = new CompletableFuture<>();
        final Thread thread = new Thread(() -> {
            engine.attach();
            sent.complete(peer.send("moved".getBytes()));
            while (!engine.stopRequested()) {
                engine.await();
                engine.poll(a);
            }
        });
        thread.start();
        expect(sent.join(), 1L);
        Node.until(() -> b.texts().equals("moved"), b);
        engine.requestStop();
        thread.join();
        engine.attach();  // its owner has ended without detaching it
        onAnotherThread(engine::wake);
        expect(engine.await(Duration.ofMinutes(1)), true);
        Node.until(() -> peer.handled() == 1, a, b);
    }

    void testAnInterruptEndsEveryWait() {
        final Duration day = Duration.ofDays(1);
        a.engine.publish("md").send(new byte[1]);
        final Sender sender = fullSender(a.engine.peer("a"));
        final Task<Boolean> send =
            parked(() -> sender.send(new byte[1000], day) == Outlet.BACK_PRESSURED && Thread.interrupted());
        send.thread.interrupt();
        expect(send.result.join(), true);
        stopA();
        final Task<Boolean> read = inside("readerNext", () -> {
            try (JournalReader reader = JournalReader.open(journal, "md")) {
                reader.seek(2);
                return reader.next(day).kind() == JournalEntry.Kind.END && Thread.interrupted();
            }
        });
        read.thread.interrupt();
        expect(read.result.join(), true);
        b.engine.detach();
        for (int round = 0; round < 2; ++round) {
            final Task<Boolean> loop = inside("engineWait", () -> {
                b.engine.attach();
                while (!b.engine.stopRequested()) {
                    b.engine.await();
                    b.engine.poll(b);
                }
                b.engine.await();
                b.engine.detach();
                return Thread.interrupted();
            });
            expect(b.engine.health().deviceError(), "");
            loop.thread.interrupt();
            expect(loop.result.join(), true);
        }
    }

    void testOtherThreadsMayWatchAndCloseASenderThatWaits() {
        final Sender sender = fullSender(a.connect(b));
        onAnotherThread(() -> expect(sender.send(new byte[1000], Duration.ofMillis(2)), Outlet.BACK_PRESSURED));
        final Task<Long> send = parked(() -> sender.send(new byte[1000], Duration.ofMinutes(1)));
        Node.until(() -> sender.takeReport().isEmpty() && sender.handled() == send.result.getNow(-1L), a, b);
        final Sender other = fullSender(a.engine.peer("b"));
        final Task<BowlineException> last =
            parked(() -> thrown(BowlineException.class, () -> other.send(new byte[1000], Duration.ofMinutes(1))));
        other.close();
        expect(last.result.join().status(), Status.CLOSED);
        stopA();
    }

    void testEachRequestGetsOneCallback() {
        final Peer peer = a.connect(b);
        final Peer absent = a.engine.peer("absent");
        final Duration day = Duration.ofDays(1);
        final List<Object> seen = new ArrayList<>();
        final long second = absent.request(new byte[0], day, it -> seen.add(it.outcome() + " " + it.uncertain()));
        final long first = peer.request(ByteBuffer.allocate(1), day, it -> {
            expect(a.engine.cancelRequest(second), true);
            seen.addAll(List.of(it.id(), it.text(), it));
            throw new ArithmeticException();
        });
        final List<Request> kept = new ArrayList<>();
        while (kept.isEmpty()) {
            a.poll(a, 256);
            b.poll(it -> {
                kept.add(it.request());
                it.peer().answer(it.request().id(), ByteBuffer.wrap("yes".getBytes()));
                it.peer().send(new byte[] {-1});
            }, 256);
        }
        thrown(ArithmeticException.class, () -> Node.until(() -> false, a, b));
        expect(seen.subList(0, 3), List.of("CANCELLED false", first, "yes"));
        refused(Status.WRONG_STATE, ((Reply) seen.get(3))::text, kept.get(0)::id);
        expect(a.engine.cancelRequest(first), false);
        Node.until(() -> a.messages.size() == 1, a, b);

        seen.clear();
        absent.request(new byte[0], Duration.ofMillis(20), it -> {
            refused(Status.WRONG_STATE, () -> a.engine.poll(a), a.engine::close);
            seen.add(it.outcome());
        });
        while (seen.isEmpty()) {
            if (a.engine.await()) {
                a.engine.poll(a);
            }
        }
        peer.request(new byte[0], day, it -> seen.add(it.outcome() + " " + it.uncertain()));
        Node.until(() -> peer.handled() == 2, a, b);
        stopA();
        expect(seen, List.of(Reply.Outcome.TIMED_OUT, "CANCELLED true"));
    }

    void testAVirtualThreadCannotOwnAnEngine() throws Exception {
        if (Runtime.version().feature() >= 21) {
            final Object threads = Executors.class.getMethod("newVirtualThreadPerTaskExecutor").invoke(null);
            ((ExecutorService) threads).submit(() -> refused(Status.WRONG_THREAD, () -> Engine.start(new Config())))
                .get();
        }
    }

    void testBadInputKeepsTheLibrarysText() {
        final Path missing = folder.resolve("missing.toml");
        expect(thrown(BowlineException.class, () -> Engine.start(new Config(missing))).getMessage()
            .contains(missing.toString()), true);
        refused(Status.INVALID_ARGUMENT, () -> a.engine.peer("b\0c"), () -> a.engine.poll(a, -1));
        refused(Status.MISUSE, () -> a.engine.publish("a b"), () -> a.engine.subscribe(">.x"),
            () -> a.engine.publish("md", new PublishOptions().historyBytes(-1)),
            () -> a.engine.publish("md", new PublishOptions().keysMax(-1)), () -> a.engine.subscribe("x").addKeys(1));
        refused(Status.CONFIGURATION, () -> JournalReader.open(missing, "md"), () -> JournalLog.list(missing));
        thrown(NullPointerException.class, () -> a.engine.poll(null));
        a.engine.await(Duration.ofSeconds(Long.MIN_VALUE));
        expect(Bowline.symbolKey("42"), 42L);
        for (final String symbol : List.of("", "\u00e9\u20ac", "a\0b", "\ud83d\ude00")) {
            long hash = 0xCBF29CE484222325L;
            for (final byte it : symbol.getBytes(StandardCharsets.UTF_8)) {
                hash = (hash ^ (it & 0xFF)) * 0x100000001B3L;
            }
            expect(Bowline.symbolKey(symbol), hash);
        }
        final Duration negative = Duration.ofMillis(-5);
        Map.<String, Runnable>of(
            "expire_after", () -> a.engine.publish("md", new PublishOptions().submit(true).expireAfter(negative)),
            "hold_limit", () -> a.engine.publish("md", new PublishOptions().holdLimit(negative)),
            "conflate_after", () -> a.engine.subscribe("md", new SubscribeOptions().conflateAfter(negative)),
            "external", () -> a.engine.installView(List.of("b")))
            .forEach((word, call) -> expect(thrown(BowlineException.class, call).getMessage().contains(word), true));
    }

    void testReportsAndStatuses() {
        final Peer peer = a.connect(b);
        expect(a.engine.peers(), List.of(peer));
        expect(a.engine.members().stream().anyMatch(it -> it.name().equals("b") && it.answers()), true);
        expect(a.engine.counters().isEmpty() || a.engine.describe().isEmpty() || Bowline.version().isEmpty(), false);
        final Peer absent = a.engine.peer("absent");
        expect(absent.withdraw(absent.send(new byte[1])), true);
        Node.until(() -> a.has(EventKind.UNDELIVERED), a);
        expect(a.events(EventKind.UNDELIVERED).get(0).peer(), absent);
        try (Sender sender = absent.openSender()) {
            expect(sender.takeReport(), Optional.empty());
            expect(sender.send(ByteBuffer.allocate(1), Duration.ZERO), 1L);
            b.close();
            Node.until(() -> a.has(EventKind.PEER_DOWN), a);
            expect(peer.send(new byte[1]), Outlet.EXCLUDED);
            expect(peer.tryClaim(1), null);
            stopA();
            expect(sender.takeReport(), Optional.of(new Sender.Report(1, 1, false)));
        }
    }

    void testAnIngestReportsTheGapOfTheExchange() {
        final String ingest = "x format=custom number=0:2:big lines=233.1.1.1:5000 capture=gap.pcap"; // has 1, 2 and 5
        final Path journal = folder.resolve("ingested");
        try (Node feed = new Node(config(folder, "feed").set("ingest", ingest).set("journal", journal.toString()))) {
            Node.until(() -> feed.has(EventKind.INGEST_GAP), feed);
            final Event gap = feed.events(EventKind.INGEST_GAP).get(0);
            expect(List.of(gap.topic(), gap.first(), gap.last()), List.of("x", 3L, 4L));
        }
        try (JournalReader reader = JournalReader.open(journal, "x");
             MergedJournalReader merged = MergedJournalReader.open(journal, ">")) {
            reader.reportIngestEvents();
            merged.reportIngestEvents();
            for (final String due : List.of("MESSAGE 1 1", "MESSAGE 2 2", "INGEST_GAP 3 4", "MESSAGE 3 3")) {
                for (final JournalEntry entry : List.of(reader.next(), merged.next())) {
                    expect(entry.kind() + " " + entry.number() + " " + entry.last(), due);
                }
            }
        }
        try (JournalReader reader = JournalReader.open(journal, "x");
             MergedJournalReader merged = MergedJournalReader.open(journal, ">")) {
            reader.reportFeedEvents();
            merged.reportFeedEvents();
            for (final JournalEntry entry : List.of(reader.next(), merged.next())) {
                expect(entry.kind() + " " + entry.number(), "FEED_STARTED 1");
            }
        }
    }

    void testAProgramRelaysTheGapOfAnIngest() {
        final Publisher topic = a.engine.publish("relayed", new PublishOptions().timestamps(true));
        b.engine.subscribe("relayed");
        Node.until(() -> b.has(EventKind.TOPIC_STARTED), a, b);
        final Event gap = new Event(EventKind.INGEST_GAP, null, null, 3, 4, false, Event.Down.NONE);
        expect(topic.sendWithIngestEvents(new byte[1], List.of(gap)), 1L);
        Node.until(() -> b.has(EventKind.INGEST_GAP), a, b);
        final Event told = b.events(EventKind.INGEST_GAP).get(0);
        expect(List.of(told.first(), told.last()), List.of(3L, 4L));
    }

    void testTheOptionsOfTopicsArrive() {
        final long began = System.currentTimeMillis() * 1_000_000;
        final Publisher topic = a.engine.publish("md", new PublishOptions().historyBytes(1 << 16).holdFor("b")
            .holdLimit(Duration.ofMinutes(1)).keysMax(2).keyedMessageMax(8).subscribersMax(1).deliverSynced(true)
            .timestamps(true).restoreLatest(true));
        final Subscription subscription = b.engine.subscribe("md",
            new SubscribeOptions().fromTime(Instant.EPOCH).keys(-1, 5).initialValues(true));
        subscription.holdUntilStored();
        subscription.reportInitialValues();
        subscription.removeKeys(5);
        Node.until(() -> b.has(EventKind.INITIAL_VALUES_COMPLETE), a, b);
        expect(topic.messageMax() < 1 << 16, true);
        topic.sendKeyed(5, new byte[1]);
        try (Sender sender = topic.openSender()) {
            sender.sendKeyed(-1, "mine".getBytes(), Duration.ZERO);
        }
        Node.until(() -> !b.messages.isEmpty(), a, b);
        refused(Status.TOO_LARGE, () -> topic.sendKeyed(5, new byte[9]));
        refused(Status.TOO_MANY_KEYS, () -> topic.sendKeyed(6, ByteBuffer.allocate(1)));
        final Node.Copy got = b.messages.get(0);
        expect(List.of(got.text(), got.key(), got.subscriptionId(), got.sendTime() >= began),
            List.of("mine", "18446744073709551615", subscription.id(), true));
        expect(got.arrivalTime() >= got.sendTime(), true);
        expect(subscription.status(), new SubscriptionStatus(1, 1, 0));
        expect(topic.status(), new PublisherStatus(1, 2, 2, 2, true, false));
        expect(topic.synced(), 2L);
        expect(topic.journalError(), Optional.empty());
        final SubscriberStatus subscriber = topic.subscribers().get(0);
        expect(List.of(subscriber.peer().name(), subscriber.handled(), subscriber.holds()), List.of("b", 0L, true));
        expect(subscription.positions(), List.of(new TopicPosition("a", "md", topic.epoch(), 3)));
        subscription.markStored(subscription.positions());
        Node.until(() -> topic.subscribers().get(0).handled() == 2, a, b);
        stopA();
    }

    void testThePublisherKnowsWhatASubscriberHasMissed() {
        final Publisher topic = b.engine.publish("lossy", new PublishOptions().historyBytes(1 << 16));
        for (int left = 1000; left != 0; --left) {
            topic.send(new byte[1000]);
        }
        a.engine.subscribe("lossy",
            new SubscribeOptions().positions(List.of(new TopicPosition("b", "lossy", topic.epoch(), 1))));
        Node.until(() -> topic.subscribers().stream().anyMatch(it -> it.handled() == 1000), a, b);
        final long missed = a.events(EventKind.TOPIC_GAP).get(0).last();
        final SubscriberStatus status = topic.subscribers().get(0);
        expect(topic.missedBy(status.peer()), missed);
        expect(status, new SubscriberStatus(status.peer(), 1000, true, false, status.sharesLog()));
        a.engine.requestTopicList("lossy");
        Node.until(() -> a.engine.missedBy("b", "lossy", "a") == missed, a, b);
        expect(List.of(a.engine.missedBy("a", "lossy", "a"), a.engine.missedBy("b", "other", "a"),
            a.engine.missedBy("b", "lossy", "b")), List.of(0L, 0L, 0L));
        // Record patterns name every component.
        expect(List.of(SubscriberStatus.class.getRecordComponents().length,
            ListedTopic.Subscriber.class.getRecordComponents().length), List.of(5, 7));
    }

    void testASubmitterGivesItsTime() {
        final Path home = newFolder();
        final long began = System.currentTimeMillis() * 1_000_000;
        final List<Long> times = new ArrayList<>();
        try (Node r1 = new Node(config(home, "r1").set("replicas", "t=r1,r2").set("journal", home + "/r1"));
             Node r2 = new Node(config(home, "r2").set("replicas", "t=r1,r2").set("journal", home + "/r2"))) {
            final Publisher topic = r2.engine.publish("t", new PublishOptions().submit(true).timestamps(true));
            Node.until(() -> r2.has(EventKind.SUBMITTER_READY), r1, r2);
            topic.send(new byte[1]);
            Node.until(() -> topic.submitterStatus().committed() == 1, r1, r2);
            r2.engine.subscribe("t", new SubscribeOptions().fromFirst());
            Node.until(() -> {
                r2.engine.poll(it -> times.addAll(List.of(it.submissionTimeNanos(), it.sendTimeNanos())));
                return !times.isEmpty();
            }, r1);
        }
        expect(began <= times.get(0) && times.get(0) < times.get(1), true);
        try (JournalReader reader = JournalReader.open(home.resolve("r1"), "t")) {
            expect(reader.next().submissionTimeNanos(), times.get(0));
        }
    }

    void testARetiredKeyMakesRoom() {
        a.engine.subscribe("md");
        final Publisher topic = a.engine.publish("md", new PublishOptions().keysMax(1));
        topic.sendKeyed(1, new byte[1]);
        topic.retireKey(1, new byte[1]);
        topic.sendKeyed(2, new byte[1]);
        try (Sender sender = topic.openSender()) {
            sender.retireKey(2, new byte[0], Duration.ZERO);
        }
        final List<Boolean> marks = new ArrayList<>();
        Node.until(() -> {
            a.engine.poll(message -> marks.add(message.retiresKey()));
            return marks.size() == 4;
        }, b);
        expect(marks, List.of(false, true, false, true));
        stopA();
        try (JournalReader reader = JournalReader.open(journal, "md")) {
            marks.forEach(mark -> expect(reader.next().retiresKey(), mark));
        }
    }

    /** A subscriber from now may also get what was sent just before (R15), so the log overwrites the two. */
    void testConflationKeepsTheNewestOfAKey() {
        final Publisher topic = b.engine.publish("md", new PublishOptions().historyBytes(1 << 16));
        List.of("old", "new").forEach(text -> topic.sendKeyed(1, text.getBytes()));
        for (int i = 0; i < 1024; ++i) {
            expect(topic.send(new byte[256]) > 0, true);
        }
        expect(topic.status().oldest() > 2, true);
        refused(Status.MISUSE, () -> a.engine.subscribe("other").reportInitialValues());
        refused(Status.MISUSE, () -> a.engine.subscribe("now").includeClosedTopics());
        a.engine.subscribe("old", new SubscribeOptions().fromFirst()).includeClosedTopics();
        expect(a.engine.subscribe("new").awaitsClosedTopics(), false);
        a.engine.subscribe("x", new SubscribeOptions().conflateAfter(Duration.ofMillis(1))).reportInitialValues();
        a.engine.subscribe("md", new SubscribeOptions().fromFirst().whenBehind(SubscribeOptions.Behind.LATEST));
        Node.until(() -> !a.messages.isEmpty(), a, b);
        topic.sendKeyed(2, "last".getBytes());
        Node.until(() -> a.texts().endsWith("last"), a, b);
        expect(a.messages.stream().filter(it -> !it.key().equals("none")).map(Node.Copy::text).toList(),
            List.of("new", "last"));
        b.engine.stop(b, Duration.ZERO);
    }

    void testJournalReaders() {
        for (final String name : List.of("md.x", "md.y")) {
            final Publisher topic = a.engine.publish(name, new PublishOptions().timestamps(true));
            topic.sendKeyed(1, name.getBytes());
            topic.sendKeyed(2, new byte[0]);
        }
        stopA();
        final JournalLog log = JournalLog.list(journal).get(1);
        expect(List.of(log.topic(), log.synced(), log.state(), log.epochs().get(0).first(), log.error() == null),
            List.of("md.y", 2L, JournalLog.State.CLOSED, 1L, true));
        final JournalReader reader = JournalReader.open(log);
        expect(reader.log(), log);
        final JournalEntry entry = reader.next();
        expect(List.of(entry.text(), entry.epoch(), entry.cause()),
            List.of("md.y", log.epochs().get(0).epoch(), JournalEntry.Cause.NONE));
        onAnotherThread(() -> refused(Status.WRONG_THREAD, reader::next, reader::close));
        onAnotherThread(() -> refused(Status.WRONG_STATE, entry::text, entry::number));
        reader.seek(Instant.MAX);
        refused(Status.WRONG_STATE, entry::text);
        expect(reader.next(Duration.ofMillis(1)).kind(), JournalEntry.Kind.END);
        reader.close();
        reader.close();
        refused(Status.WRONG_STATE, entry::number, entry::file);
        refused(Status.CLOSED, reader::next, reader::log, () -> reader.seek(1));
        try (MergedJournalReader merged = MergedJournalReader.open(journal, "md.*", new long[] {1})) {
            final List<JournalLog> logs = merged.logs();
            merged.seek(Instant.EPOCH);
            for (final String name : List.of("md.x", "md.y")) {
                final JournalEntry next = merged.next();
                expect(List.of(next.text(), logs.get(next.logIndex()).topic()), List.of(name, name));
            }
            expect(merged.next().kind(), JournalEntry.Kind.END);
        }
    }
}
