package bowline;

/**
 * A node that is configured or has been found.
 *
 * @param name the node's name
 * @param address its address
 * @param source where it was found: "config", "etcd" or "host"
 * @param refusal why it cannot be a peer, or an empty string
 * @param incarnation identifies its process, or is 0
 * @param sinceNanos when it appeared, came up or went down, in nanoseconds since 1970
 * @param listed whether the source lists it now
 * @param answers whether it responds now
 */
public record Member(String name, String address, String source, String refusal, long incarnation, long sinceNanos,
                     boolean listed, boolean answers) {
    static Member read(long address) {
        final Struct in = Struct.sized(address);
        return new Member(in.nextText(), in.nextText(), in.nextText(), in.nextText(), in.nextLong(), in.nextLong(),
            in.nextFlag(), in.nextFlag());
    }
}
