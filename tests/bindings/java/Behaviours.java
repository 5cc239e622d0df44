import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import bowline.Bowline;
import bowline.BowlineException;
import bowline.Claim;
import bowline.Config;
import bowline.Engine;
import bowline.Event;
import bowline.EventKind;
import bowline.Handler;
import bowline.Health;
import bowline.JournalEntry;
import bowline.JournalLog;
import bowline.JournalReader;
import bowline.ListedNode;
import bowline.Message;
import bowline.Outlet;
import bowline.Peer;
import bowline.PublishOptions;
import bowline.Publisher;
import bowline.Reply;
import bowline.Request;
import bowline.Sender;
import bowline.Snapshot;
import bowline.SubscribeOptions;
import bowline.Subscription;
import bowline.TopicPosition;
import bowline.View;

/** Java's side of ../behaviours.txt. */
final class Behaviours {
    private static final Duration FOR_EVER = Duration.ofSeconds(Long.MAX_VALUE);

    public static void main(String[] words) throws Exception {
        switch (words[0]) {
            case "messages" -> messages(node("a"), node("b"));
            case "claims" -> claims(node("a"), node("b"));
            case "rejections" -> rejections(node("a"), node("b"));
            case "errors" -> errors();
            case "handler_throws" -> handlerThrows(node("a"), node("b"));
            case "stop_with_backlog" -> stopWithBacklog(node("a"), node("b"));
            case "reports" -> reports(node("a"), node("b"));
            case "use_after_close" -> useAfterClose(node("a"));
            case "sender_on_another_thread" -> senderOnAnotherThread(node("a"), node("b"));
            case "topics" -> topics(node("a"), node("b"));
            case "keys" -> keys(node("a"), node("b"));
            case "positions" -> positions(node("a"), node("b"));
            case "journal_reader" -> journalReader();
            case "replicated_topic" -> replicatedTopic(node("a"), node("b"));
            case "order_flow" -> orderFlow(node("a"), node("r2"));
            case "error_texts" -> errorTexts(node("a"));
            case "requests" -> requests(node("a"), node("b"));
            case "topic_lists" -> topicLists(node("a"), node("b"));
            case "health" -> health(node("a"));
            case "view" -> view(node("a"), node("b"));
            case "reload" -> reload(node("a"));
            case "waker" -> waker(node("a"));
            case "call" -> call(node("a"), Files.readAllLines(Path.of("questions")));
            case "serve" -> serve(node("b"));
            case "send_and_stop" -> sendAndStop(node("a"), words[1], Duration.ofMillis(Long.parseLong(words[2])));
            case "ask" -> ask(new ArrayDeque<>(Files.readAllLines(Path.of("questions"))));
            case "answer" -> answer();
            default -> throw new IllegalArgumentException("Java lacks the behaviour " + words[0]);
        }
    }

    private static Node node(String name) {
        return new Node(new Config(Path.of(name + ".toml")));
    }

    private static void say(Object... values) {
        System.out.println(String.join(" ", Arrays.stream(values).map(String::valueOf).toList()));
    }

    private static String nameOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static String statusOf(Runnable call) {
        try {
            call.run();
            return "ok";
        } catch (BowlineException error) {
            return error.status().text();
        }
    }

    private static Claim claim(Outlet outlet, String text) {
        return outlet.tryClaim(text.length()).putBytes(0, text.getBytes(), 0, text.length());
    }

    private static void sayHandled(Node a, Peer peer) {
        say("handled " + peer.handled() + ", reports", a.events(EventKind.UNDELIVERED).size());
    }

    private static void messages(Node a, Node b) {
        final Peer peer = a.connect(b);
        List.of("hello", "", "x".repeat(100_000)).forEach(text -> peer.send(text.getBytes()));
        Node.until(() -> peer.handled() == peer.status().sent(), a, b);
        for (final Node.Copy it : b.messages) {
            say(it.peer(), it.number(), it.text().length(), it.text().chars().filter(c -> c == 'x').count());
        }
        say("handled", peer.status().handled());
    }

    private static void claims(Node a, Node b) {
        final Peer peer = a.connect(b);
        claim(peer, "one").commit();
        claim(peer, "two").close();
        claim(peer, "three").commit();
        Node.until(() -> b.messages.size() == 2, a, b);
        b.messages.forEach(it -> say(it.number(), it.text()));
    }

    private static void rejections(Node a, Node b) {
        final Peer peer = a.connect(b);
        say(statusOf(() -> peer.send(new byte[262_145])));
        long result = 0;
        while (result >= 0) {
            result = peer.send(new byte[1000]);
        }
        say(result == Outlet.BACK_PRESSURED ? "back-pressured" : result);
        Node.until(() -> peer.handled() == peer.status().sent(), a, b);
        say("the next number follows:", peer.send(new byte[0]) == b.messages.size() + 1);
    }

    private static void errors() {
        try {
            new Config().set("windw", 1).validate();
        } catch (BowlineException error) {
            say(error.getMessage());
        }
    }

    private static void handlerThrows(Node a, Node b) {
        final Peer peer = a.sendBacklog(b, 10);
        try {
            for (;;) {
                b.poll(message -> {
                    b.onMessage(message);
                    if (message.number() == 3) {
                        throw new ArithmeticException(message.text());
                    }
                }, 256);
            }
        } catch (ArithmeticException error) {
            say("caught at", error.getMessage());
        }
        Node.until(() -> peer.handled() == 10, a, b);
        say(b.texts());
        sayHandled(a, peer);
    }

    private static void stopWithBacklog(Node a, Node b) {
        final Peer peer = a.sendBacklog(b, 100);
        b.engine.stop(b);
        say(b.messages.size(), "messages,", b.messages.get(0).text(), "to", b.messages.get(99).text());
        Node.until(() -> a.has(EventKind.PEER_DOWN), a);
        say(nameOf(a.events(EventKind.PEER_DOWN).get(0).down()));
        sayHandled(a, peer);
    }

    private static void reports(Node a, Node b) {
        final Peer peer = a.sendBacklog(b, 10);
        while (b.messages.size() < 3) {
            b.poll(b, 1);
        }
        b.close();
        Node.until(() -> peer.handled() == 10, a);
        for (final boolean uncertain : List.of(false, true)) {
            say(a.events(EventKind.UNDELIVERED).stream().filter(it -> it.uncertain() == uncertain)
                .flatMapToLong(it -> LongStream.rangeClosed(it.first(), it.last())).mapToObj(number -> " " + number)
                .reduce(uncertain ? "uncertain" : "undelivered", String::concat));
        }
    }

    private static void useAfterClose(Node a) {
        final Peer peer = a.engine.peer("b");
        final Publisher publisher = a.engine.publish("md");
        final Sender sender = peer.openSender();
        a.engine.stop(a);
        say("peer:", statusOf(() -> peer.send(new byte[1])));
        say("publisher:", statusOf(() -> publisher.send(new byte[1])));
        say("sender:", statusOf(() -> sender.send(new byte[1], Duration.ZERO)));
        say("poll:", statusOf(() -> a.engine.poll(a)));
        a.engine.stop(a);
    }

    private static void senderOnAnotherThread(Node a, Node b) throws InterruptedException {
        final Sender sender = a.connect(b).openSender(4096);
        final Thread thread = new Thread(() -> IntStream.rangeClosed(1, 1000)
            .forEach(number -> sender.send(Integer.toString(number).getBytes(), Duration.ofMinutes(1))));
        thread.start();
        Node.until(() -> b.messages.size() == 1000, a, b);
        thread.join();
        say(IntStream.range(0, 1000).filter(at -> Integer.parseInt(b.messages.get(at).text()) == at + 1).count(),
            "in order");
        Node.until(() -> sender.handled() == 1000, a, b);
        say("handled", sender.handled());
    }

    private static void topics(Node a, Node b) {
        b.engine.subscribe("md.*", new SubscribeOptions().fromFirst());
        final Publisher publisher = a.engine.publish("md.x", new PublishOptions().holdForAll(true));
        Node.until(() -> a.has(EventKind.SUBSCRIBER_JOINED), a, b);
        publisher.send("one".getBytes());
        claim(publisher, "two").commit();
        publisher.close();
        Node.until(() -> b.has(EventKind.TOPIC_ENDED), a, b);
        for (final Object item : b.items) {
            if (item instanceof Node.Copy it) {
                say(it.peer(), it.topic(), it.number(), it.text(), it.epoch() == publisher.epoch());
            } else if (item instanceof Event it && it.topic() != null) {
                say(nameOf(it.kind()), it.topic(), it.kind() == EventKind.TOPIC_STARTED ? it.first() : it.last());
            }
        }
    }

    private static void keys(Node a, Node b) {
        final Subscription subscription = b.engine.subscribe("md",
            new SubscribeOptions().fromFirst().keys(Bowline.symbolKey("ACME")).initialValues(true));
        final Publisher publisher = a.engine.publish("md");
        Node.until(() -> a.has(EventKind.SUBSCRIBER_JOINED), a, b);
        publisher.sendKeyed(Bowline.symbolKey("ACME"), "a1".getBytes());
        publisher.sendKeyed(Bowline.symbolKey("GLOBEX"), "g1".getBytes());
        publisher.send("all".getBytes());
        Node.until(() -> b.messages.size() == 2, a, b);
        subscription.addKeys(Bowline.symbolKey("GLOBEX"));
        Node.until(() -> b.messages.size() == 3, a, b);
        b.messages.forEach(it -> say(it.number(), it.text(), it.key(), it.isInitialValue()));
    }

    private static void positions(Node a, Node b) {
        final Publisher publisher = a.engine.publish("md");
        List.of("1", "2", "3").forEach(text -> publisher.send(text.getBytes()));
        final Subscription subscription = b.engine.subscribe("md", new SubscribeOptions().fromFirst());
        Node.until(() -> b.messages.size() == 3, a, b);
        final List<TopicPosition> positions = subscription.positions();
        positions.forEach(it -> say(it.publisher(), it.topic(), it.epoch() == publisher.epoch(), it.next()));
        b.engine.stop(b);
        List.of("4", "5").forEach(text -> publisher.send(text.getBytes()));
        final Node c = node("c");
        c.engine.subscribe("md", new SubscribeOptions().positions(positions));
        Node.until(() -> c.messages.size() >= 2, a, c);
        say(c.texts());
    }

    private static void journalReader() {
        try (Node c = node("c")) {
            final Publisher publisher = c.engine.publish("orders");
            publisher.send("one".getBytes());
            publisher.sendKeyed(7, "two".getBytes());
            publisher.sendKeyed(7, "three".getBytes());
        }
        JournalLog.list(Path.of("journal")).forEach(it -> say(it.publisher(), it.topic(), it.oldest(), it.newest()));
        try (JournalReader reader = JournalReader.open(Path.of("journal"), "orders")) {
            sayRest(reader);
            reader.seek(3);
            sayRest(reader);
        }
    }

    private static void sayRest(JournalReader reader) {
        for (JournalEntry it = reader.next(); it.kind() != JournalEntry.Kind.END; it = reader.next()) {
            say(it.number(), it.text(), Node.key(it.hasKey(), it.key()));
        }
    }

    private static void replicatedTopic(Node a, Node b) {
        final Publisher orders = a.engine.publish("orders", new PublishOptions().submit(true));
        Node.until(() -> a.has(EventKind.SUBMITTER_READY), a, b);
        List.of("buy", "sell").forEach(text -> orders.send(text.getBytes()));
        Node.until(() -> orders.submitterStatus().committed() == 2, a, b);
        say("first " + orders.submitterStatus().first() + ", committed", orders.submitterStatus().committed());
        b.engine.subscribe("orders", new SubscribeOptions().fromFirst());
        Node.until(() -> b.messages.size() == 2, a, b);
        b.messages.forEach(it -> say(it.number(), it.text(), it.submitter(), it.submissionNumber()));
    }

    private static Snapshot loadBeyond(Node node, long next) {
        for (;; node.poll(node, 256)) {
            final Optional<Snapshot> loaded = node.engine.loadSnapshot("orders");
            if (loaded.isPresent() && loaded.get().position().next() > next) {
                return loaded.get();
            }
        }
    }

    private static void orderFlow(Node a, Node r2) {
        final Snapshot first = loadBeyond(r2, 0);
        say("snapshot", first.position().next(), first.state().length);
        final Publisher orders =
            a.engine.publish("orders", new PublishOptions().submit(true).expireAfter(Duration.ofNanos(1)));
        Node.until(() -> a.has(EventKind.SUBMITTER_READY), a, r2);
        final long stale = orders.send("stale".getBytes());
        orders.withdraw(stale, stale);
        Node.until(() -> a.has(EventKind.SUBMISSIONS_DROPPED), a, r2);
        a.events(EventKind.SUBMISSIONS_DROPPED)
            .forEach(it -> say("dropped", it.first(), it.last(), orders.isCommitted(stale)));
        final Publisher results = r2.engine.publish("orders", new PublishOptions().submit(true).service("matcher"));
        results.setCause(7);
        results.send("fill".getBytes());
        r2.engine.subscribe("orders", new SubscribeOptions().positions(List.of(first.position())));
        Node.until(() -> results.isCommitted(1) && !r2.messages.isEmpty(), a, r2);
        r2.engine.reportSnapshots("orders");
        r2.engine.saveSnapshot(new TopicPosition("", "orders", first.position().epoch(), 2), "book".getBytes());
        Node.until(() -> r2.has(EventKind.SNAPSHOT_STORED), a, r2);
        final Snapshot second = loadBeyond(r2, 1);
        say("snapshot", second.position().next(), new String(second.state(), UTF_8));
        results.send("more".getBytes());
        Node.until(() -> results.isCommitted(2) && r2.messages.size() == 2, a, r2);
        ByteBuffer large = ByteBuffer.allocateDirect(1 + (5 << 20)).position(1);
        while (large.hasRemaining()) large.put((byte) 7);
        large.position(1);
        r2.engine.saveSnapshotWithoutCopy(new TopicPosition("", "orders", first.position().epoch(), 3), large);
        large = null;
        System.gc();
        final Snapshot third = loadBeyond(r2, 2);
        long sum = 0;
        for (byte it : third.state()) sum += it;
        say("snapshot", third.position().next(), third.state().length, sum);
        try (JournalReader reader = JournalReader.open(Path.of("r2"), "orders")) {
            for (JournalEntry it = reader.next(); it.kind() != JournalEntry.Kind.END; it = reader.next()) {
                say(it.text(), it.submitter(), it.submissionNumber());
            }
        }
        final Publisher findings = r2.engine.publish("findings", new PublishOptions().submit(true).service("auditor"));
        for (String topic : List.of("orders.*", "orders")) {
            try {
                findings.setInput(topic);
                say("input", topic, true);
            } catch (BowlineException refusal) {
                say("input", topic, false);
            }
        }
    }

    private static void sayError(Runnable call) {
        say(Tests.thrown(BowlineException.class, call).getMessage());
    }

    private static void errorTexts(Node a) {
        final Peer peer = a.engine.peer("b");
        final Sender toPeer = peer.openSender(4096);
        sayError(() -> peer.send(new byte[262_145]));
        sayError(() -> toPeer.send(new byte[2000], Duration.ZERO));
        sayError(() -> toPeer.sendKeyed(1, "x".getBytes(), Duration.ZERO));
        final Publisher topic = a.engine.publish("md", new PublishOptions().keysMax(1).keyedMessageMax(8));
        final Sender toTopic = topic.openSender();
        sayError(() -> topic.sendKeyed(1, new byte[9]));
        topic.sendKeyed(1, "x".getBytes());
        sayError(() -> topic.sendKeyed(2, "x".getBytes()));
        topic.close();
        sayError(() -> toTopic.send("x".getBytes(), Duration.ZERO));
    }

    private static void requests(Node a, Node b) {
        final Peer peer = a.connect(b);
        final List<String> ends = new ArrayList<>();
        peer.send("plain".getBytes());
        peer.request("ping".getBytes(), FOR_EVER, it -> ends.add(nameOf(it.outcome()) + " " + it.text()));
        final long[] id = {0};
        while (id[0] == 0) {
            a.poll(a, 256);
            b.poll(message -> {
                final Request request = message.request();
                say(request != null, (request != null ? request : message).text());
                id[0] = request != null ? request.id() : 0;
            }, 256);
        }
        b.engine.peer("a").answer(id[0], "pong".getBytes());
        Node.until(() -> ends.size() == 1, a, b);
        peer.request(new byte[0], Duration.ofMillis(50), it -> ends.add(nameOf(it.outcome())));
        Node.until(() -> ends.size() == 2, a, b);
        peer.request("last".getBytes(), FOR_EVER,
            it -> ends.add(nameOf(it.outcome()) + (it.uncertain() ? " uncertain" : " undelivered")));
        Node.until(() -> b.texts().endsWith("last"), a, b);
        b.engine.stop(b);
        Node.until(() -> ends.size() == 3, a);
        ends.forEach(Behaviours::say);
    }

    private static void topicLists(Node a, Node b) {
        b.engine.subscribe("md.x");
        final Publisher topic = a.engine.publish("md.x");
        a.engine.publish("other");
        Node.until(() -> a.has(EventKind.SUBSCRIBER_JOINED), a, b);
        List.of("1", "2").forEach(text -> topic.send(text.getBytes()));
        Node.until(() -> b.messages.size() == 2, a, b);
        b.engine.requestTopicList("md.*");
        Node.until(b.engine::isTopicListComplete, a, b);
        for (final ListedNode node : b.engine.topicList()) {
            say(node.name(), nameOf(node.state()), node.topics().size());
            node.topics().forEach(it -> say(it.name(), it.sent(), nameOf(it.role()), nameOf(it.journal()),
                String.join(" ", it.subscribers().stream().map(subscriber -> subscriber.name()).toList())));
        }
    }

    private static void health(Node a) {
        final Health alone = a.engine.health();
        say(alone.hasSeenPeer(), alone.deviceError().isEmpty(), alone.isEtcdConnected());
        a.connect(node("b"));
        say(a.engine.health().hasSeenPeer(), a.engine.health().unseenPeers().size());
    }

    private static void view(Node a, Node b) {
        a.connect(b);
        Node.until(() -> a.engine.view().members().stream().anyMatch(View.Member::up), a, b);
        final View view = a.engine.view();
        say(view.self(), view.id() > 0);
        view.members().forEach(it -> say(it.name(), it.up(), it.incarnation() != 0));
        a.engine.members().stream().filter(it -> it.name().equals("b"))
            .forEach(it -> say(it.name(), it.source(), it.listed(), it.answers()));
    }

    private static void reload(Node a) {
        final List<String> changes = new ArrayList<>();
        a.engine.reload(new Config(Path.of("a.toml")).set("log_level", "error").set("held_max", 7),
            it -> changes.add(it.what() + " " + it.needsRestart()));
        changes.stream().sorted().forEach(Behaviours::say);
    }

    private static void waker(Node a) {
        final AtomicBoolean flag = new AtomicBoolean();
        new Thread(() -> {
            flag.set(true);
            a.engine.wake();
        }).start();
        for (; !flag.get(); a.engine.poll(a)) {
            a.engine.await();
        }
        say("woken", a.engine.stopRequested());
        new Thread(a.engine::requestStop).start();
        for (; !a.engine.stopRequested(); a.engine.poll(a)) {
            a.engine.await();
        }
        say("stop requested");
        a.close();
        a.engine.wake();
        say("outlives the engine");
    }

    private static void call(Node a, List<String> questions) {
        final Deque<byte[]> replies = new ArrayDeque<>();
        final Consumer<Reply> keep = it -> replies.add(it.toByteArray());
        for (final String question : questions) {
            Node.until(() -> a.engine.peer("b").request(question.getBytes(UTF_8), FOR_EVER, keep) > 0, a);
            Node.until(() -> !replies.isEmpty(), a);
            say(HexFormat.of().formatHex(replies.remove()));
        }
        a.close();
    }

    private static void serve(Node b) {
        while (!b.has(EventKind.PEER_DOWN)) {
            b.poll(new Handler() {
                @Override
                public void onMessage(Message message) {
                    final Request request = message.request();
                    final byte[] reply = new byte[request.length()];
                    for (int at = 0; at < reply.length; ++at) {
                        reply[at] = request.getByte(reply.length - 1 - at);
                    }
                    request.peer().answer(request.id(), reply);
                }

                @Override
                public void onEvent(Event event) {
                    b.onEvent(event);
                }
            }, 256);
        }
        b.close();
    }

    private static void sendAndStop(Node a, String way, Duration linger) {
        final Outlet outlet = way.equals("publish") ? a.engine.publish("orders", new PublishOptions().holdFor("b"))
            : a.engine.peer("b");
        final Sender sender = way.equals("sender") ? outlet.openSender() : null;
        switch (way) {
            case "claim" -> claim(outlet, "cancel all").commit();
            case "sender" -> sender.send("cancel all".getBytes(), Duration.ZERO);
            default -> outlet.send("cancel all".getBytes());
        }
        say("sent");
        if (!way.equals("close")) {
            a.engine.stop(a, linger);
        }
        a.close();
        say("reports", sender == null ? a.events(EventKind.UNDELIVERED).size()
            : Stream.generate(sender::takeReport).takeWhile(Optional::isPresent).count());
    }

    private static void ask(Deque<String> questions) {
        try (Engine engine = Engine.start(new Config(Path.of("a.toml")))) {
            engine.subscribe("answers", new SubscribeOptions().fromFirst());
            final Peer peer = engine.peer("b");
            for (final int[] unanswered = {questions.size()}; unanswered[0] > 0;) {
                while (!questions.isEmpty() && peer.send(questions.peek().getBytes(UTF_8)) > 0) {
                    questions.remove();
                }
                engine.await();
                engine.poll(it -> {
                    say(it.number(), Long.toUnsignedString(it.key()), HexFormat.of().formatHex(it.toByteArray()));
                    --unanswered[0];
                });
            }
        }
    }

    private static void answer() {
        try (Engine engine = Engine.start(new Config(Path.of("b.toml")))) {
            final Publisher answers = engine.publish("answers", new PublishOptions().holdForAll(true));
            final Handler handler = new Handler() {
                @Override
                public void onMessage(Message it) {
                    final Claim claim = answers.tryClaimKeyed(Bowline.symbolKey(it.text()), it.length());
                    for (int at = 0; at < it.length(); ++at) {
                        claim.putByte(at, it.getByte(it.length() - 1 - at));
                    }
                    claim.commit();
                }

                @Override
                public void onEvent(Event event) {
                    if (event.kind() == EventKind.PEER_DOWN) {
                        engine.requestStop();
                    }
                }
            };
            while (!engine.stopRequested()) {
                engine.await();
                engine.poll(handler);
            }
        }
    }
}
