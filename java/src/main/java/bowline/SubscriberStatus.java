package bowline;

/**
 * A subscriber, as its publisher sees it.
 *
 * @param peer the subscribing node
 * @param handled it has received every message up to this one, or a gap event for it
 * @param up whether it responds
 * @param holds whether it applies back-pressure instead of missing messages
 * @param sharesLog whether it reads the topic log directly from this process's memory
 */
public record SubscriberStatus(Peer peer, long handled, boolean up, boolean holds, boolean sharesLog) {
    static SubscriberStatus read(Engine engine, long address) {
        final Struct in = Struct.sized(address);
        return new SubscriberStatus(engine.peerAt(in.nextLong()), in.nextLong(), in.nextFlag(), in.nextFlag(),
            in.nextFlag());
    }
}
