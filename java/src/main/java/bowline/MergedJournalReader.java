package bowline;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** Reads many topics of a journal in the order of time, the same in every run. It belongs to the opening thread. */
public final class MergedJournalReader implements AutoCloseable {
    private final Reading reading;

    private MergedJournalReader(long result) {
        reading = new Reading(Native.result(result));
    }

    /** Opens all journal logs whose topic matches the pattern. */
    public static MergedJournalReader open(Path folder, String pattern) {
        return open(folder, pattern, null);
    }

    /** Like {@link #open(Path, String)}, but passes over the messages with other keys than these, unless null. */
    public static MergedJournalReader open(Path folder, String pattern, long[] keys) {
        try (Arena arena = new Arena()) {
            return new MergedJournalReader(Native.mergedOpen(arena.text(folder.toString()), arena.text(pattern),
                keys == null ? 0 : arena.longs(keys), keys == null ? 0 : keys.length));
        }
    }

    /** Returns the next entry. {@link JournalEntry.Kind#END} comes where the logs ended when they were opened. */
    public JournalEntry next() {
        return reading.entry(Native.mergedNext(reading.enter(), reading.struct));
    }

    /** Moves every journal log to its first message that was sent, or else journaled, at or after this time. */
    public void seek(Instant time) {
        Native.check(Native.mergedSeekTime(reading.enter(), Times.nanos(time)));
    }

    /** Returns the journal logs in the order of {@link JournalEntry#logIndex()}. */
    public List<JournalLog> logs() {
        return Struct.list(each -> Native.mergedLogs(reading.enter(), each), JournalLog::read);
    }

    /** From now on, it also returns the gaps and restarts of an exchange's feed, at their place among the messages. */
    public void reportIngestEvents() {
        Native.check(Native.mergedReportIngestEvents(reading.enter()));
    }

    /** Like {@link #reportIngestEvents}, and it also returns the entries whose kinds begin with {@code FEED_}. */
    public void reportFeedEvents() {
        Native.check(Native.mergedReportFeedEvents(reading.enter()));
    }

    /** Closes the files. A second close does nothing. */
    @Override
    public void close() {
        reading.close(Native::mergedClose);
    }
}
