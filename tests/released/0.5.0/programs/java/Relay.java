import bowline.*;
import java.time.Duration;
import java.util.*;

public final class Relay {
    private Relay() {}

    public static void main(String[] words) {
        try (Engine engine = Engine.start(new Config().set("name", "relay").set("device", "host"))) {
            Publisher copies = engine.publish("copies", new PublishOptions().holdFor("screen"));
            while (copies.subscribers().isEmpty()) {
                engine.await();  // holdFor does not wait for a subscriber that has not joined
                engine.poll(message -> {});
            }
            engine.subscribe("prices", new SubscribeOptions().fromFirst());
            Deque<byte[]> waiting = new ArrayDeque<>();
            Handler relay = price -> {
                if (!waiting.isEmpty() || copies.send(price) < 0) waiting.add(price.toByteArray());
            };
            while (copies.status().sent() < Long.parseLong(words[0])) {
                engine.await();
                engine.poll(relay);
                while (!waiting.isEmpty() && copies.send(waiting.peek()) > 0) waiting.remove();
            }
            engine.stop(relay, Duration.ofSeconds(30));  // waits until the screen has everything
        }
    }
}
