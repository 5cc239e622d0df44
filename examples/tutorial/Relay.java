import bowline.*;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

public final class Relay implements Handler {
    private final Engine engine;
    private final Publisher copies;
    private byte[] waiting;  // the one price for which there was no room
    private long left;

    private Relay(Engine engine, long count) {
        this.engine = engine;
        copies = engine.publish("copies", new PublishOptions().holdFor("screen"));
        left = count;
    }

    public static void main(String[] words) {
        try (Engine engine = Engine.start(new Config().set("name", "relay").set("device", "host"))) {
            new Relay(engine, Long.parseLong(words[0])).run();
        }
    }

    private void run() {
        while (copies.subscribers().stream().noneMatch(SubscriberStatus::holds)) {
            engine.await();  // holdFor does not wait for a subscriber that has not joined
            engine.poll(this);
        }
        engine.subscribe("prices", new SubscribeOptions().fromFirst());
        while (left > 0) {
            engine.await();
            engine.poll(this);
            while (waiting != null && copies.send(waiting) < 0) {
                LockSupport.parkNanos(1_000_000);  // await() does not sleep while prices are unread
                engine.poll(this, 0);              // reads nothing, so the feed has to wait too
            }
            waiting = null;
        }
        engine.stop(this, Duration.ofSeconds(30));  // waits until the screen has everything
    }

    @Override
    public void onMessage(Message price) {
        if (price.topic() == null || left == 0) return;
        --left;
        if (copies.send(price) < 0) {
            waiting = price.toByteArray();
            engine.breakPoll();
        }
    }

    @Override
    public void onEvent(Event event) {
        if (event.kind() == EventKind.TOPIC_GAP || event.kind() == EventKind.HOLD_EXPIRED) {
            throw new IllegalStateException("the screen misses prices: " + event);
        }
    }
}
