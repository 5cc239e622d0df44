import static org.junit.jupiter.api.Assertions.assertTrue;

import bowline.*;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CountingTest {
    static final class Reader {
        final Engine engine;
        int count;

        Reader(Engine engine) {
            this.engine = engine;
            engine.subscribe("prices", new SubscribeOptions().fromFirst());
        }

        void step() {
            engine.await();
            engine.poll(message -> ++count);
        }
    }

    static Config config(String name) {
        return new Config().set("name", name).set("device", "host");
    }

    @Test
    void theReaderCountsEveryPrice() {
        for (long seed : World.seeds(3)) {
            World.test(seed, world -> {
                Publisher prices = world.start(config("feed")).engine().publish("prices");
                World.Node<Reader> reader = world.start(config("reader"), Reader::new, Reader::step);
                world.startRandomFaults(new World.RandomFaults().keepRunning("feed"));
                for (int i = 0; i < 50; ++i) {
                    assertTrue(prices.send("ACME 101.25".getBytes()) > 0);
                    world.runFor(Duration.ofMillis(100));
                }
                world.heal();
                assertTrue(world.runUntil(() -> reader.program().count == 50, Duration.ofSeconds(30)));
            });
        }
    }
}
