package bowline;

/**
 * How far this node has got with submitting to a replicated topic.
 *
 * @param first the number of this process's first message; 0 until {@link EventKind#SUBMITTER_READY}
 * @param committed all messages up to this one are committed, or were reported as dropped or uncertain
 * @param leader the leader's name, or null if none is up
 * @param isFirstUncertain whether the topic may have forgotten what this node's earlier processes submitted
 */
public record SubmitterStatus(long first, long committed, String leader, boolean isFirstUncertain) {
    static SubmitterStatus read(long address) {
        final Struct in = Struct.sized(address);
        return new SubmitterStatus(in.nextLong(), in.nextLong(), in.nextText(), in.nextLong() != 0);
    }
}
