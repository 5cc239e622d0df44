package bowline;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/**
 * Reads one topic from a journal's files without an engine, even while a node is writing them. It begins at the oldest
 * message, and belongs to the thread that has opened it.
 */
public final class JournalReader implements AutoCloseable {
    private static final long SLEEP_MAX_NANOS = 100_000_000;  // the library does not notice an interrupt

    private final Reading reading;

    private JournalReader(long result) {
        reading = new Reading(Native.result(result));
    }

    /** Opens the newest journal log of a topic that the directory has from only one publisher. */
    public static JournalReader open(Path folder, String topic) {
        return open(folder, topic, null);
    }

    /** Opens the newest journal log of this topic and publisher. */
    public static JournalReader open(Path folder, String topic, String publisher) {
        try (Arena arena = new Arena()) {
            return new JournalReader(Native.readerOpen(arena.text(folder.toString()), arena.text(topic),
                publisher == null ? 0 : arena.text(publisher)));
        }
    }

    /** Opens one of the journal logs from {@link JournalLog#list(Path)}, and stays in it. */
    public static JournalReader open(JournalLog log) {
        try (Arena arena = new Arena()) {
            return new JournalReader(Native.readerOpenLog(arena.text(log.path().toString())));
        }
    }

    /** Returns the next entry. {@link JournalEntry.Kind#END} is not final: call again to follow a growing log. */
    public JournalEntry next() {
        return read(0);
    }

    /** Like {@link #next()}, but waits at the end for up to {@code timeout}. An interrupt ends it, and stays set. */
    public JournalEntry next(Duration timeout) {
        final long nanos = Times.nanos(timeout);
        JournalEntry entry = read(0);
        final long began = entry.kind() == JournalEntry.Kind.END ? Native.steadyTime() : 0;
        for (long waited; entry.kind() == JournalEntry.Kind.END && !Thread.currentThread().isInterrupted()
            && (waited = Native.steadyTime() - began) < nanos;) {
            if (Threads.isVirtual()) {
                Threads.pause(waited, nanos);
                entry = read(0);
            } else {
                entry = read(Math.min(nanos - waited, SLEEP_MAX_NANOS));
            }
        }
        return entry;
    }

    private JournalEntry read(long timeoutNanos) {
        return reading.entry(Native.readerNext(reading.enter(), timeoutNanos, reading.struct));
    }

    /** Moves to a message. If that is no longer kept, the next entry is a gap. */
    public void seek(long number) {
        Native.check(Native.readerSeek(reading.enter(), number));
    }

    /** Moves to the first message that was sent, or else journaled, at or after this time. */
    public void seek(Instant time) {
        Native.check(Native.readerSeekTime(reading.enter(), Times.nanos(time)));
    }

    /** Returns the current journal log as it was when the reader opened it. */
    public JournalLog log() {
        return Struct.list(each -> Native.readerLog(reading.enter(), each), JournalLog::read).get(0);
    }

    /** From now on, it also returns the gaps and restarts of an exchange's feed, at their place among the messages. */
    public void reportIngestEvents() {
        Native.check(Native.readerReportIngestEvents(reading.enter()));
    }

    /** Like {@link #reportIngestEvents}, and it also returns the entries whose kinds begin with {@code FEED_}. */
    public void reportFeedEvents() {
        Native.check(Native.readerReportFeedEvents(reading.enter()));
    }

    /** Closes the files. A second close does nothing. */
    @Override
    public void close() {
        reading.close(Native::readerClose);
    }
}
