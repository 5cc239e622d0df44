package bowline;

import java.util.ArrayList;
import java.util.List;

/** A bowline_batch, whose entries it hands to a handler. */
final class Batch {
    // Offsets in a bowline_batch_entry.
    static final int PEER = 0;
    static final int FIRST = 8;
    static final int LAST = 16;
    static final int OFFSET = 24;
    static final int EPOCH = 32;
    static final int KEY = 40;
    static final int SUBSCRIPTION = 48;
    static final int SUBMISSION_NUMBER = 56;
    static final int SEND_TIME = 64;
    static final int ARRIVAL_TIME = 72;
    static final int KIND = 80;
    static final int LENGTH = 84;
    static final int TOPIC = 88;
    static final int SUBMITTER = 92;
    static final int FLAGS = 96;
    static final int CERTAINTY = 104;
    static final int DOWN = 108;
    // Its flags, and the kind of a message.
    static final int INITIAL_VALUE = 1;
    static final int KEYED = 2;
    private static final int MESSAGE = -1;
    // Offsets in a bowline_batch_content.
    private static final int PAYLOADS = 24;
    private static final int ENTRIES = 56;
    private static final int ENTRY_SIZE = 64;
    private static final int CONTENT_BYTES = 72;

    private static final EventKind[] KINDS = EventKind.values();
    private static final Event.Down[] DOWNS = Event.Down.values();

    final long handle;
    /** A bowline_batch_content for polls to fill. */
    final long content;
    private final Engine engine;
    private final Message message = new Message(this);
    private final List<String> names = new ArrayList<>();
    private final Cursor contents = new Cursor();
    private final Cursor entry = new Cursor();
    private long entries;
    private long entrySize;
    private long payloads;

    Batch(Engine engine, Arena arena) {
        this.engine = engine;
        content = arena.struct(CONTENT_BYTES);
        final long made = arena.allocate(Long.BYTES);
        Native.check(Native.batchCreate(made));
        handle = Memory.getLong(made);
        Native.check(Native.batchEnableEntries(handle));
    }

    /** Turns to the entries of a bowline_batch_content. */
    void begin(long address) {
        contents.moveTo(address);
        payloads = contents.getLong(PAYLOADS);
        entries = contents.getLong(ENTRIES);
        entrySize = contents.getLong(ENTRY_SIZE);
    }

    void deliver(int index, Handler handler) {
        entry.moveTo(entries + index * entrySize);
        if (getInt(KIND) != MESSAGE) {
            handler.onEvent(new Event(Struct.constant(KINDS, getInt(KIND)), peer(), getName(TOPIC), getLong(FIRST),
                getLong(LAST), getInt(CERTAINTY) != 0, Struct.constant(DOWNS, getInt(DOWN))));
            return;
        }
        try {
            message.open(payloads + getLong(OFFSET), getInt(LENGTH));
            handler.onMessage(message);
        } finally {
            message.invalidate();
        }
    }

    long getLong(int field) {
        return entry.getLong(field);
    }

    int getInt(int field) {
        return entry.getInt(field);
    }

    Peer peer() {
        return engine.peerAt(getLong(PEER));
    }

    String getName(int field) {
        final int number = getInt(field);
        while (names.size() < number) {
            names.add(Memory.getText(Native.batchTopic(handle, names.size() + 1)));
        }
        return number == 0 ? null : names.get(number - 1);
    }
}
