package bowline;

/**
 * A peer's status. Message numbers are 0 while there has been no such message.
 *
 * @param up whether the handshake is complete and the peer responds
 * @param sent the last message that a send has accepted
 * @param acknowledged all messages up to this one have reached the peer's engine, or were reported
 * @param delivered the last message from the peer that this application has received
 * @param queuedPackets packets that wait to be sent
 * @param inFlightPackets packets that are not acknowledged yet
 * @param packetsSent data packets, including retransmissions
 * @param retransmits data packets that were sent again
 * @param acksReceived acknowledgements from the peer
 * @param srttNanos the smoothed round-trip time, or 0
 * @param handled all messages up to this one have reached the peer's application, or were reported
 */
public record PeerStatus(boolean up, long sent, long acknowledged, long delivered, long queuedPackets,
                         long inFlightPackets, long packetsSent, long retransmits, long acksReceived, long srttNanos,
                         long handled) {
    static PeerStatus read(long address) {
        final Struct in = Struct.sized(address);
        return new PeerStatus(in.nextLong() != 0, in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong(),
            in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong(), in.nextLong());
    }
}
