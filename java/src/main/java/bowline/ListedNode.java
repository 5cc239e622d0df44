package bowline;

import java.util.List;
import java.util.function.Function;

/**
 * What one node has answered to {@link Engine#requestTopicList(String)}.
 *
 * @param name the node's name
 * @param incarnation identifies a peer's last known process, or is 0
 * @param topics its topics that match, sorted by name
 * @param state how far it has answered
 */
public record ListedNode(String name, long incarnation, List<ListedTopic> topics, State state) {
    // Offsets in a bowline_listed_node, a bowline_listed_topic and a bowline_listed_subscriber.
    private static final int TOPICS = 24;
    private static final int SUBSCRIBERS = 64;
    private static final int MISSED = 48;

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

    /** A released record cannot get another component, so {@link Engine#missedBy} looks this field up. */
    static long readMissed(long address, String node, String topic, String subscriber) {
        return sumIfNamed(address, node, TOPICS, atTopic -> sumIfNamed(atTopic, topic, SUBSCRIBERS,
            at -> Struct.sized(at).nextText().equals(subscriber) ? Memory.getLong(at + MISSED) : 0L));
    }

    /** The struct begins with its name, and has a list at that offset. */
    private static long sumIfNamed(long address, String name, int list, Function<Long, Long> read) {
        return Struct.sized(address).nextText().equals(name)
            ? new Struct(address + list).nextList(read).stream().mapToLong(Long::longValue).sum() : 0;
    }
}
