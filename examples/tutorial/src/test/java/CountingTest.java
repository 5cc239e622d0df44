import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import bowline.*;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CountingTest {
    static final class Reader {
        final Engine engine;
        final WorldStore store;
        long epoch;
        long next = 1;
        int count;

        Reader(Engine engine, WorldStore store) {
            this.engine = engine;
            this.store = store;
            ByteBuffer state = ByteBuffer.wrap(store.read("state"));
            if (state.hasRemaining()) {
                epoch = state.getLong();
                next = state.getLong();
                count = state.getInt();
            }
            TopicPosition position = new TopicPosition("feed", "prices", epoch, next);
            engine.subscribe("prices", new SubscribeOptions().positions(List.of(position)));
        }

        void step() {
            engine.await();
            engine.poll(this::onPrice);
        }

        void onPrice(Message price) {
            epoch = price.epoch();
            next = price.number() + 1;
            try {
                store.write("state", ByteBuffer.allocate(20).putLong(epoch).putLong(next).putInt(++count).array());
            } catch (IOException diskIsFull) {
                // A restart resumes from an earlier state.
            }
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
                World.Node<Reader> reader =
                    world.start(config("reader"), engine -> new Reader(engine, world.store("reader")), Reader::step);
                world.startRandomFaults(new World.RandomFaults().extended().keepRunning("feed"));
                for (int i = 0; i < 50; ++i) {
                    assertTrue(prices.send("ACME 101.25".getBytes()) > 0);
                    world.runFor(Duration.ofMillis(100));
                }
                world.heal();
                assertTrue(world.runUntil(() -> reader.program().next == 51, Duration.ofSeconds(30)));
                assertEquals(50, reader.program().count);
            });
        }
    }
}
