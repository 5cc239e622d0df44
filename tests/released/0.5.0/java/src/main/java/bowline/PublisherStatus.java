package bowline;

/**
 * The messages that a topic has.
 *
 * @param oldest the oldest message that is still kept
 * @param sent the last message, or 0
 * @param written all messages up to this one survive a crash of the process
 * @param synced all messages up to this one survive a power failure
 * @param isJournaled whether the topic has a journal; otherwise {@code written} and {@code synced} stay 0
 * @param hasJournalFailed whether {@code synced} will never advance again
 */
public record PublisherStatus(long oldest, long sent, long written, long synced, boolean isJournaled,
                              boolean hasJournalFailed) {
    static PublisherStatus read(long address) {
        final Struct in = Struct.sized(address);
        return new PublisherStatus(in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong(), in.nextFlag(),
            in.nextFlag());
    }
}
