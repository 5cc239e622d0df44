package bowline;

import java.util.List;

/**
 * A position in one publisher's topic, from which a subscriber can resume after a restart.
 *
 * @param publisher the name of the publishing node
 * @param topic the topic's name
 * @param epoch the epoch of {@code next}
 * @param next the number of the first message to deliver
 */
public record TopicPosition(String publisher, String topic, long epoch, long next) {
    private static final int STRUCT_BYTES = 32;

    static TopicPosition read(long address) {
        final Struct in = new Struct(address);
        return new TopicPosition(in.nextText(), in.nextText(), in.nextLong(), in.nextLong());
    }

    /** The list must be immutable, since its size decides how much is allocated. */
    static long toStructs(List<TopicPosition> positions, Arena arena) {
        final long address = arena.allocate((long) positions.size() * STRUCT_BYTES);
        final Struct out = new Struct(address);
        for (final TopicPosition it : positions) {
            out.putLong(arena.text(it.publisher)).putLong(arena.text(it.topic)).putLong(it.epoch).putLong(it.next);
        }
        return address;
    }
}
