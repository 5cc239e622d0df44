package bowline;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What a journal stores for one topic of one publisher. Times are nanoseconds since 1970.
 *
 * @param publisher the name of the publishing node
 * @param topic the topic's name
 * @param id distinguishes journal logs with the same name
 * @param oldest the oldest stored message
 * @param newest the last message; below {@code oldest} if there is none
 * @param synced all messages up to this one survive a power failure
 * @param oldestTimeNanos when the oldest message was journaled, or 0
 * @param newestTimeNanos when the newest message was journaled, or 0
 * @param bytes the size of its files
 * @param epochs its epochs, oldest first
 * @param path the directory that contains its files
 * @param error what is wrong with it, or null
 * @param state whether it is being written
 */
public record JournalLog(String publisher, String topic, long id, long oldest, long newest, long synced,
                         long oldestTimeNanos, long newestTimeNanos, long bytes, List<Epoch> epochs, Path path,
                         String error, State state) {
    /**
     * A part of a journal log. A new one begins after the publisher has crashed.
     *
     * @param epoch as in {@link Message#epoch()}
     * @param first its first message
     */
    public record Epoch(long epoch, long first) {
    }

    /** The state of a journal log. */
    public enum State {
        /** Its last writer shut down cleanly. */
        CLOSED,
        /** A process is writing it. */
        WRITING,
        /** Its writer ended without closing it. */
        CRASHED,
        /** It cannot be read. Only its path and error are known. */
        UNREADABLE,
        /** A state that is newer than this jar. */
        UNKNOWN
    }

    /** Returns the journal logs in a directory, sorted by topic, publisher and age. */
    public static List<JournalLog> list(Path folder) {
        try (Arena arena = new Arena()) {
            return Struct.list(each -> Native.journalList(arena.text(folder.toString()), each), JournalLog::read);
        }
    }

    static JournalLog read(long address) {
        final Struct in = Struct.sized(address);
        return new JournalLog(in.nextText(), in.nextText(), in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong(),
            in.nextLong(), in.nextLong(), in.nextLong(), readEpochs(new Struct(in.nextLong()), in.nextLong()),
            Path.of(in.nextText()), in.nextText(), Struct.constant(State.values(), in.nextInt()));
    }

    private static List<Epoch> readEpochs(Struct in, long count) {
        final List<Epoch> epochs = new ArrayList<>();
        while (epochs.size() < count) {
            epochs.add(new Epoch(in.nextLong(), in.nextLong()));
        }
        return List.copyOf(epochs);
    }
}
