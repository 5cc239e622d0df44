package bowline;

import java.util.concurrent.TimeUnit;

/**
 * Knows which thread may use an engine or a payload. Every use of a native handle begins here, so no thread can reach
 * one while another frees it.
 */
final class Owner {
    private volatile Thread thread;  // null while the engine is detached, and once it is closed
    private volatile String whyClosed;

    Owner(Thread thread) {
        this.thread = thread;
    }

    /** The library knows threads of the system, and a virtual thread moves between those. */
    static Thread platformThread() {
        if (Threads.isVirtual()) {
            throw new BowlineException(Status.WRONG_THREAD,
                "a virtual thread cannot own an engine: use a platform thread");
        }
        return Thread.currentThread();
    }

    Thread thread() {
        return thread;
    }

    boolean isClosed() {
        return whyClosed != null;
    }

    boolean isCurrent() {
        return thread == Thread.currentThread();
    }

    void check() {
        if (!isCurrent()) {
            throw refusal();
        }
    }

    private BowlineException refusal() {
        final Thread owner = thread;
        if (isClosed()) {
            return new BowlineException(Status.CLOSED, whyClosed);
        }
        return new BowlineException(Status.WRONG_THREAD, owner == null || !owner.isAlive()
            ? "the engine has no owner: call attach() first"
            : "the engine belongs to the thread '" + owner.getName()
                + "': use a Sender to send, requestStop() to end it, or detach() it there");
    }

    synchronized void detach(long engine) {
        Native.check(Native.engineDetach(engine));
        thread = null;
    }

    synchronized void attach(long engine) {
        if (isCurrent()) {
            return;
        }
        if (isClosed() || (thread != null && thread.isAlive())) {
            throw refusal();
        }
        final Thread current = platformThread();
        // Java calls a thread dead shortly before the system's thread ends, which is when the library learns of it.
        final long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
        long status = Native.engineAttach(engine);
        while (Status.of(status) == Status.WRONG_THREAD && System.nanoTime() - deadline < 0) {
            Thread.yield();
            status = Native.engineAttach(engine);
        }
        Native.check(status);
        thread = current;
    }

    synchronized void close(String why) {
        whyClosed = why;
        thread = null;
    }
}
