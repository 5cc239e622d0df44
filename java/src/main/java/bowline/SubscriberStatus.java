package bowline;

/**
 * A subscriber, as its publisher sees it.
 *
 * @param peer the subscribing node
 * @param handled it has received every message up to this one, or a gap event for it
 * @param up whether it responds
 * @param holds whether it applies back-pressure instead of missing messages
 * @param sharesLog whether it reads the topic log directly from this process's memory
 * @param missed how many messages it has missed in gaps since it began to read the topic
 */
public record SubscriberStatus(Peer peer, long handled, boolean up, boolean holds, boolean sharesLog, long missed) {
    /** One that has missed nothing. */
    public SubscriberStatus(Peer peer, long handled, boolean up, boolean holds, boolean sharesLog) {
        this(peer, handled, up, holds, sharesLog, 0);
    }

    static SubscriberStatus read(Engine engine, long address) {
        final Struct in = Struct.sized(address);
        final Peer peer = engine.peerAt(in.nextLong());
        final long handled = in.nextLong();
        final boolean up = in.nextFlag();
        final boolean holds = in.nextFlag();
        final boolean sharesLog = in.nextFlag();
        in.nextInt(); // reserved
        return new SubscriberStatus(peer, handled, up, holds, sharesLog, in.nextLong());
    }
}
