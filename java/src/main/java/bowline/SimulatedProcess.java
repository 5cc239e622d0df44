package bowline;

import java.util.ArrayDeque;
import java.util.Deque;

/** The engines that one program of a world has started. */
final class SimulatedProcess {
    private static final ThreadLocal<SimulatedProcess> CURRENT = new ThreadLocal<>();

    private final Deque<Engine> engines = new ArrayDeque<>();

    /** Null unless the caller is a program of a world. */
    static SimulatedProcess current() {
        return CURRENT.get();
    }

    /** An engine that starts during the returned call belongs to this process. */
    World.Call running(World.Call program) {
        return () -> {
            final SimulatedProcess outer = CURRENT.get();  // other programs run while one waits
            CURRENT.set(this);
            try {
                program.run();
            } finally {
                CURRENT.set(outer);
            }
        };
    }

    Engine startEngine(Config config) {
        engines.push(new Engine(config, true));
        return engines.peek();
    }

    /** Frees the engines, the newest first. `why` is the text for later calls. */
    void end(String why) {
        while (!engines.isEmpty()) {
            engines.pop().free(why);
        }
    }
}
