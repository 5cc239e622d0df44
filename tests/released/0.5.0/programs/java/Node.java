import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

import bowline.Config;
import bowline.Engine;
import bowline.Event;
import bowline.EventKind;
import bowline.Handler;
import bowline.Message;
import bowline.Peer;

/** An engine, and copies of all that its polls have delivered. */
final class Node implements Handler, AutoCloseable {
    record Copy(String peer, String topic, long number, String text, long epoch, String key, boolean isInitialValue,
                String submitter, long submissionNumber, long subscriptionId, long sendTime, long arrivalTime) {
    }

    final Engine engine;
    final List<Object> items = new ArrayList<>();
    final List<Copy> messages = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();

    Node(Config config) {
        engine = Engine.start(config);
    }

    static String key(boolean hasKey, long key) {
        return hasKey ? Long.toUnsignedString(key) : "none";
    }

    @Override
    public void onMessage(Message it) {
        messages.add(new Copy(it.peer().name(), it.topic(), it.number(), it.text(), it.epoch(),
            key(it.hasKey(), it.key()), it.isInitialValue(), it.submitter(), it.submissionNumber(), it.subscriptionId(),
            it.sendTimeNanos(), it.arrivalTimeNanos()));
        items.add(messages.get(messages.size() - 1));
    }

    @Override
    public void onEvent(Event event) {
        events.add(event);
        items.add(event);
    }

    List<Event> events(EventKind kind) {
        return events.stream().filter(it -> it.kind() == kind).toList();
    }

    boolean has(EventKind kind) {
        return !events(kind).isEmpty();
    }

    String texts() {
        return String.join(" ", messages.stream().map(Copy::text).toList());
    }

    void poll(Handler handler, int limit) {
        engine.await(Duration.ofMillis(1));
        engine.poll(handler, limit);
    }

    static void until(BooleanSupplier condition, Node... nodes) {
        final long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("waited in vain");
            }
            for (final Node node : nodes) {
                node.poll(node, 256);
            }
        }
    }

    /** Returns the peer b when both are up. */
    Peer connect(Node b) {
        until(() -> has(EventKind.PEER_UP) && b.has(EventKind.PEER_UP), this, b);
        return engine.peer("b");
    }

    /** See "A backlog of N" in behaviours.txt. */
    Peer sendBacklog(Node b, int count) {
        final Peer peer = connect(b);
        for (int number = 1; number <= count; ++number) {
            peer.send(Integer.toString(number).getBytes());
        }
        while (b.messages.isEmpty()) {
            poll(this, 256);
            b.poll(b, 1);
        }
        while (peer.status().acknowledged() < count) {
            poll(this, 256);
            b.engine.poll(b, 0);
        }
        return peer;
    }

    @Override
    public void close() {
        engine.close();
    }
}
