package bowline;

import java.util.List;

/**
 * What one node has answered to {@link Engine#requestTopicList(String)}.
 *
 * @param name the node's name
 * @param incarnation identifies a peer's last known process, or is 0
 * @param topics its topics that match, sorted by name
 * @param state how far it has answered
 */
public record ListedNode(String name, long incarnation, List<ListedTopic> topics, State state) {
    /** How far a node has answered. */
    public enum State {
        /** Its list is complete. */
        ANSWERED,
        /** It is up, but its answer has not arrived, or only a part has. */
        PENDING,
        /** It is not up, and has not answered completely. */
        DOWN,
        /** It runs version 0.3.0, which cannot be asked. */
        TOO_OLD,
        /** Its answer was malformed or too long. */
        INVALID,
        /** A state that is newer than this jar. */
        UNKNOWN
    }

    static ListedNode read(long address) {
        final Struct in = Struct.sized(address);
        return new ListedNode(in.nextText(), in.nextLong(), in.nextList(ListedTopic::read),
            Struct.constant(State.values(), in.nextInt()));
    }
}
