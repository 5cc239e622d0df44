package bowline;

import java.util.Arrays;
import java.util.concurrent.locks.LockSupport;

/** What the library needs to know about the JVM's threads. */
final class Threads {
    static final long PAUSE_MIN_NANOS = 50_000;
    static final long PAUSE_MAX_NANOS = 10_000_000;

    private Threads() {
    }

    static Thread daemon(String name, Runnable work) {
        final Thread thread = new Thread(null, work, name, 0, false);
        thread.setDaemon(true);
        return thread;
    }

    static boolean isVirtual() {
        return Thread.currentThread().getClass().getName().equals("java.lang.VirtualThread");
    }

    /** Whether the shutdown hooks have been started. */
    static boolean isJvmExiting() {
        try {
            Runtime.getRuntime().removeShutdownHook(daemon("no hook", null));
            return false;
        } catch (IllegalStateException exiting) {
            return true;
        }
    }

    /** Whether the thread has called System.exit(), which never returns. */
    static boolean isInExit(Thread thread) {
        return Arrays.stream(thread.getStackTrace()).anyMatch(it -> it.getClassName().equals("java.lang.Shutdown"));
    }

    /**
     * Parks between two attempts, for longer as the wait goes on. Unlike a sleep in the library, this frees the carrier
     * of a virtual thread, and ends at an interrupt.
     */
    static void pause(long waitedNanos, long timeoutNanos) {
        final long nanos = Math.max(PAUSE_MIN_NANOS, Math.min(waitedNanos / 8, PAUSE_MAX_NANOS));
        LockSupport.parkNanos(Math.min(nanos, timeoutNanos - waitedNanos));
    }
}
