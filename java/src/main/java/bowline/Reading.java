package bowline;

import java.util.function.LongUnaryOperator;

/** What both journal readers have: a native handle that only one thread may use, and the entry that it fills. */
final class Reading {
    private final Thread owner = Thread.currentThread();
    private final Arena arena = new Arena();
    final long struct = arena.struct(JournalEntry.STRUCT_BYTES);
    private JournalEntry entry = new JournalEntry(struct);
    private volatile long handle;  // 0 once it is closed

    Reading(long handle) {
        this.handle = handle;
    }

    /** Returns the handle for a call, which ends the life of the entry. */
    long enter() {
        if (handle == 0) {
            throw new BowlineException(Status.CLOSED, "the journal reader is closed: open a new one");
        }
        if (owner != Thread.currentThread()) {
            throw new BowlineException(Status.WRONG_THREAD,
                "the journal reader belongs to the thread '" + owner.getName() + "': open one on this thread");
        }
        entry.invalidate();
        return handle;
    }

    JournalEntry entry(long status) {
        Native.check(status);
        if (Payload.IS_CHECKED) {
            entry = new JournalEntry(struct);
        }
        return entry.refresh();
    }

    void close(LongUnaryOperator free) {
        if (handle != 0) {
            free.applyAsLong(enter());
            handle = 0;
            arena.close();
        }
    }
}
