package bowline;

import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Passes an engine's diagnostic log to System.Logger. It has a thread, so that the engine never waits for the JVM. */
final class Log {
    private static final Level[] LEVELS = {Level.ERROR, Level.WARNING, Level.INFO, Level.DEBUG};
    private static final int FLUSH_SECONDS = 5;

    private final CompletableFuture<Void> passed = new CompletableFuture<>();
    private volatile String name = "bowline";
    private long queue;  // 0 unless the thread runs; guarded by `this`

    /** Call it with the bowline_config of an engine that is about to start. */
    synchronized void open(long config) {
        final String node = Config.get(config, "name");
        name = node.isEmpty() ? name : name + "." + node;
        if (Config.get(config, "log_format").equals("json")) {
            return;  // collectors read these lines from standard error
        }
        final long opened = Native.result(Native.logQueueCreate(config));
        Threads.daemon("bowline-log", () -> passAll(opened)).start();
        queue = opened;
    }

    void write(Level level, String line) {
        boolean isLogged;
        try {
            System.getLogger(name).log(level, line);
            isLogged = !Threads.isJvmExiting();  // java.util.logging removes its handlers in a shutdown hook
        } catch (RuntimeException failure) {
            isLogged = false;
        }
        if (!isLogged) {
            System.err.println(name + ": " + level + ": " + line);
        }
    }

    /** Waits for the last lines. The wait has a limit, since the logger may need a lock that the caller holds. */
    void close() {
        synchronized (this) {
            if (queue == 0) {
                return;
            }
            Native.logQueueClose(queue);
        }
        passed.completeOnTimeout(null, FLUSH_SECONDS, TimeUnit.SECONDS).join();
    }

    private void passAll(long opened) {
        try (Arena arena = new Arena()) {
            final long level = arena.allocate(Long.BYTES);
            for (long line; (line = Native.logQueueTake(opened, level)) > 0;) {
                write(Struct.constant(LEVELS, (int) Memory.getLong(level)), Memory.getText(line));
            }
        } finally {
            synchronized (this) {
                Native.logQueueDestroy(opened);
                queue = 0;
            }
            passed.complete(null);
        }
    }
}
