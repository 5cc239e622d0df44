package bowline;

/**
 * Something that has happened to a peer or a topic. Unlike a message, it may be kept.
 *
 * @param kind what has happened, and what {@code first} and {@code last} mean
 * @param peer the node that the event is about
 * @param topic the topic that the event is about, or null
 * @param first usually the first of a range of messages
 * @param last usually the last of that range
 * @param uncertain in a report, whether the peer's application may have received the messages
 * @param down why the peer is down
 */
public record Event(EventKind kind, Peer peer, String topic, long first, long last, boolean uncertain, Down down) {
    /** Why a peer is down. */
    public enum Down {
        /** The event is of another kind. */
        NONE,
        /** The peer shut down cleanly. */
        STOPPED,
        /** Nothing was received from the peer for suspect_after. */
        SILENT,
        /** A new process has replaced the peer. */
        RESTARTED,
        /** The peer acknowledged nothing for give_up. */
        GAVE_UP,
        /** The peer is not in the installed view. */
        EXCLUDED,
        /** A reason that is newer than this jar. */
        UNKNOWN
    }

    /** Returns whether a peer has come up as a new process. */
    public boolean restarted() {
        return kind == EventKind.PEER_UP && last != 0;
    }
}
