import com.paritytrading.nassau.moldudp64.MoldUDP64DefaultMessageStore;
import com.paritytrading.nassau.moldudp64.MoldUDP64DownstreamPacket;
import com.paritytrading.nassau.moldudp64.MoldUDP64RequestServer;
import com.paritytrading.nassau.moldudp64.MoldUDP64Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.locks.LockSupport;

/** Sends a session to a port of the loopback address, and answers requests at another until it is ended. */
public final class NassauExchange {
    /** The arguments are those two ports, and the number of messages. */
    public static void main(String[] arguments) throws IOException {
        var feed = new MoldUDP64Server(DatagramChannel.open().connect(loopback(arguments[0])), "nassau");
        var requests = new MoldUDP64RequestServer(DatagramChannel.open().bind(loopback(arguments[1])));
        var store = new MoldUDP64DefaultMessageStore();
        var packet = new MoldUDP64DownstreamPacket();
        int last = Integer.parseInt(arguments[2]);
        requests.getChannel().configureBlocking(false);
        for (int number = 1; number <= last; ++number) {
            byte[] message = (number + " ").repeat(number % 13).getBytes(StandardCharsets.US_ASCII);
            store.put(ByteBuffer.wrap(message));
            packet.put(ByteBuffer.wrap(message));
            if (number % 11 == 0 || number % 17 == 0 || number == last) {
                feed.send(packet);
                packet.clear();
                requests.serve(store);
                LockSupport.parkNanos(200_000);
            }
        }
        for (int turn = 0; ; ++turn) {
            if (turn % 500 == 0) {
                feed.sendEndOfSession();
            }
            requests.serve(store);
            LockSupport.parkNanos(200_000);
        }
    }

    private static InetSocketAddress loopback(String port) {
        return new InetSocketAddress("127.0.0.1", Integer.parseInt(port));
    }
}
