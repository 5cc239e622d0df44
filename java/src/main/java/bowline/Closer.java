package bowline;

import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;

/** Has an engine closed when its owner has ended, or when a shutdown hook asks for that. */
final class Closer {
    private static final int ATTACH_SECONDS = 5;
    private static final int EXIT_SECONDS = 10;

    private final Engine engine;
    private final Owner owner;
    private final Log log;
    private final Thread watcher = Threads.daemon("bowline-closer", this::watch);
    private volatile boolean isWanted;
    private volatile long lingerNanos;
    private boolean readsStopRequests;  // only the owner uses it

    Closer(Engine engine, Log log) {
        this.engine = engine;
        this.log = log;
        owner = engine.owner;
    }

    void start() {
        watcher.start();
    }

    /** Call it after an attach and after the close. */
    void onOwnerChanged() {
        watcher.interrupt();
    }

    void onStopRequestRead() {
        readsStopRequests = true;
    }

    void onStop(long linger) {
        lingerNanos = linger;
    }

    /** Whether the owner's poll or wait must close the engine, because its program would not notice a stop request. */
    boolean isDue() {
        return !readsStopRequests && isWanted;
    }

    /** In a shutdown hook. Returns true once the engine is closed or has no owner, and false if it gives up. */
    boolean awaitOwner() {
        isWanted = true;
        engine.requestStop();
        final long began = System.nanoTime();
        for (Thread thread; (thread = owner.thread()) != null && thread.isAlive();) {
            final long waited = System.nanoTime() - began;
            final String trouble = Threads.isInExit(thread) ? "has called System.exit(): close the engine before that"
                : waited - lingerNanos > TimeUnit.SECONDS.toNanos(EXIT_SECONDS)
                ? "has not closed it within " + EXIT_SECONDS + " s: close it once stopRequested() is true" : null;
            if (trouble != null && !owner.isClosed()) {
                log.write(Level.WARNING, "the JVM exits with an open engine, which looks like a crash to its peers. "
                    + "The thread '" + thread.getName() + "' " + trouble);
                return false;
            }
            Threads.pause(waited, Long.MAX_VALUE);
        }
        return true;
    }

    private void watch() {
        while (!owner.isClosed()) {
            final Thread thread = owner.thread();
            try {
                if (thread == null) {
                    Thread.sleep(Long.MAX_VALUE);
                } else {
                    thread.join();
                    TimeUnit.SECONDS.sleep(ATTACH_SECONDS);
                    closeAfter(thread);
                }
            } catch (InterruptedException changed) {
                continue;
            }
        }
    }

    private void closeAfter(Thread ended) {
        final String why = "the engine was closed, because its thread '" + ended.getName() + "' had ended and no other "
            + "attached it within " + ATTACH_SECONDS + " s: close() or detach() an engine before its thread ends";
        synchronized (owner) {
            if (owner.thread() != ended) {
                return;
            }
            engine.free(why);
        }
        Thread.interrupted();  // free() has interrupted this thread, which would close a logger's file channel
        log.close();
        log.write(Level.ERROR, why);
    }
}
