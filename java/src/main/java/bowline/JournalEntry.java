package bowline;

/** What a journal reader has found. It is valid until the next call on that reader. Only a message has bytes. */
public final class JournalEntry extends Payload {
    // The size of a bowline_journal_entry, and the offsets of its fields.
    static final int STRUCT_BYTES = 152;
    private static final int KIND = 8;
    private static final int CAUSE = 12;
    private static final int NUMBER = 16;
    private static final int LAST = 24;
    private static final int EPOCH = 32;
    private static final int TIME = 40;
    private static final int DATA = 48;
    private static final int LENGTH = 56;
    private static final int FILE = 64;
    private static final int KEY = 72;
    private static final int HAS_KEY = 80;
    private static final int SEND_TIME = 88;
    private static final int LOG_INDEX = 100;
    private static final int SUBMITTER = 104;
    private static final int SUBMITTER_LENGTH = 112;
    private static final int SUBMISSION_NUMBER = 120;
    private static final int RETIRES_KEY = 128;
    private static final int SUBMISSION_TIME = 136;
    private static final Kind[] KINDS = Kind.values();
    private static final Cause[] CAUSES = Cause.values();

    /** The type of an entry. */
    public enum Kind {
        /** There are no more messages for now. The number is that of the next one. */
        END,
        /** A message whose checksum has been verified. */
        MESSAGE,
        /** The messages {@code number} to {@code last} cannot be read. */
        GAP,
        /** A crash has rolled back the messages {@code number} to {@code last} after you read them. */
        REWOUND,
        /** The journal log has ended with {@code last}, and the recorder's next one begins with {@code number}. */
        RESTARTED,
        /** The exchange's numbers {@code number} to {@code last} are missing. Needs {@code reportIngestEvents()}. */
        INGEST_GAP,
        /** The exchange's numbers begin anew with {@code number}, after {@code last}. Needs the same call. */
        INGEST_RESTARTED,
        /** Like the event of that name, with {@code number} as its first. Needs {@code reportFeedEvents()}. */
        FEED_STARTED,
        /** Like the event of that name. Needs the same call. */
        FEED_OVERLAP,
        /** Like the event of that name. Needs the same call. */
        FEED_INCOMPLETE,
        /** Like the event of that name, at the end of the journal log. Needs the same call. */
        INGEST_FAILED,
        /** A kind that is newer than this jar. */
        UNKNOWN
    }

    /** Why messages cannot be read. */
    public enum Cause {
        /** The entry is not a gap. */
        NONE,
        /** They are older than the oldest message that is kept. */
        EXPIRED,
        /** The disk was full, or a recorder missed them. */
        NOT_RECORDED,
        /** The stored bytes differ from those that were written. */
        DAMAGED,
        /** Their file is truncated. */
        TRUNCATED,
        /** Their file is missing. */
        MISSING,
        /** Their file has been replaced by an unrelated one. */
        FOREIGN,
        /** A cause that is newer than this jar. */
        UNKNOWN
    }

    private final Cursor struct;
    private final Names submitters = new Names();

    JournalEntry(long address) {
        super(new Owner(Thread.currentThread()));
        struct = new Cursor(address);
    }

    @Override
    String lifetime() {
        return "an entry is valid only until the next call on its reader, and on that thread: copy what you need";
    }

    /** Call it when the library has filled the struct. */
    JournalEntry refresh() {
        open(struct.getLong(DATA), (int) struct.getLong(LENGTH));
        return this;
    }

    private Cursor fields() {
        check();
        return struct;
    }

    /** Returns the type of the entry. */
    public Kind kind() {
        return Struct.constant(KINDS, fields().getInt(KIND));
    }

    /** Returns the message's number, or the first of a range. */
    public long number() {
        return fields().getLong(NUMBER);
    }

    /** Returns the last number of a range. */
    public long last() {
        return fields().getLong(LAST);
    }

    /** Returns the epoch to which the number belongs. */
    public long epoch() {
        return fields().getLong(EPOCH);
    }

    /** Returns when the message was journaled, in nanoseconds since 1970. */
    public long timeNanos() {
        return fields().getLong(TIME);
    }

    /** Returns when the message was sent, in nanoseconds since 1970, or 0 if the topic has no timestamps. */
    public long sendTimeNanos() {
        return fields().getLong(SEND_TIME);
    }

    /** Returns whether the message has a key. */
    public boolean hasKey() {
        return fields().getInt(HAS_KEY) != 0;
    }

    /** Returns the message key, or 0 if there is none. */
    public long key() {
        return fields().getLong(KEY);
    }

    /** Returns whether the message is the last of its key, as {@link Message#retiresKey} does. */
    public boolean retiresKey() {
        return fields().getLong(RETIRES_KEY) != 0;
    }

    /** Returns who has submitted the message of a replicated topic, or null. */
    public String submitter() {
        return submitters.at(fields().getLong(SUBMITTER), (int) fields().getLong(SUBMITTER_LENGTH));
    }

    /** Returns the number that the submitter has given the message, or 0. */
    public long submissionNumber() {
        return fields().getLong(SUBMISSION_NUMBER);
    }

    /** Returns when the submitter has sent the message, as {@link Message#submissionTimeNanos} does. */
    public long submissionTimeNanos() {
        return fields().getLong(SUBMISSION_TIME);
    }

    /** Returns why the messages of a gap cannot be read. */
    public Cause cause() {
        return Struct.constant(CAUSES, fields().getInt(CAUSE));
    }

    /** Returns the file that has caused a gap, or null. */
    public String file() {
        return Memory.getText(fields().getLong(FILE));
    }

    /** Returns the place of the entry's journal log in {@link MergedJournalReader#logs()}, or else 0. */
    public int logIndex() {
        return fields().getInt(LOG_INDEX);
    }
}
