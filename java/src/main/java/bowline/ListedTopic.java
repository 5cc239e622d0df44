package bowline;

import java.util.List;

/**
 * One topic of a {@link ListedNode}.
 *
 * @param name the topic's name
 * @param epoch see {@link Publisher#epoch()}
 * @param oldest the oldest message that is still kept
 * @param sent the last message, or 0
 * @param ageNanos how long the publisher's process had had the topic when it read {@code sent}
 * @param synced all messages up to this one survive a power failure
 * @param journalBytes the size of the topic's journal files
 * @param subscribers sorted by name
 * @param journal the state of the journal
 * @param role what the node is to the topic
 */
public record ListedTopic(String name, long epoch, long oldest, long sent, long ageNanos, long synced,
                          long journalBytes, List<Subscriber> subscribers, Journal journal, Role role) {
    /**
     * A subscriber, as the publisher sees it.
     *
     * @param name the subscribing node
     * @param handled it has received every message up to this one, or a gap event for it
     * @param lag how many messages have been published after that one
     * @param up whether it responds
     * @param holds whether it applies back-pressure instead of missing messages
     * @param blocks whether the publisher is waiting for it now
     * @param replays whether it is being served from the journal
     */
    public record Subscriber(String name, long handled, long lag, boolean up, boolean holds, boolean blocks,
                             boolean replays) {
        static Subscriber read(long address) {
            final Struct in = Struct.sized(address);
            return new Subscriber(in.nextText(), in.nextLong(), in.nextLong(), in.nextFlag(), in.nextFlag(),
                in.nextFlag(), in.nextFlag());
        }
    }

    /** The state of a topic's journal. */
    public enum Journal {
        /** The topic has none. */
        NONE,
        /** It works. */
        WRITING,
        /** The disk refuses messages for now. */
        FULL,
        /** It has failed, and {@code synced} never advances again. */
        FAILED,
        /** A state that is newer than this jar. */
        UNKNOWN
    }

    /** What a node is to a topic. */
    public enum Role {
        /** The topic is an ordinary one. */
        PUBLISHER,
        /** A replica that does not lead. */
        REPLICA,
        /** The replica that leads. */
        LEADER,
        /** A role that is newer than this jar. */
        UNKNOWN
    }

    static ListedTopic read(long address) {
        final Struct in = Struct.sized(address);
        return new ListedTopic(in.nextText(), in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong(),
            in.nextLong(), in.nextList(Subscriber::read), Struct.constant(Journal.values(), (int) in.nextLong()),
            Struct.constant(Role.values(), (int) in.nextLong()));
    }
}
