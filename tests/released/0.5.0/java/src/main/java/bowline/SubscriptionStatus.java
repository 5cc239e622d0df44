package bowline;

/**
 * What a subscription has left out because it was asked to.
 *
 * @param keys how many message keys it has now
 * @param filtered messages that had another key
 * @param conflated messages that a newer one with the same key has replaced
 */
public record SubscriptionStatus(long keys, long filtered, long conflated) {
    static SubscriptionStatus read(long address) {
        final Struct in = Struct.sized(address);
        return new SubscriptionStatus(in.nextLong(), in.nextLong(), in.nextLong());
    }
}
