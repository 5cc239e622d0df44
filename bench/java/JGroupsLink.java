import java.net.InetAddress;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Version;
import org.jgroups.View;
import org.jgroups.protocols.NoBundler;
import org.jgroups.protocols.PerDestinationBundler;
import org.jgroups.protocols.UDP;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.UUID;

/**
 * JGroups' UNICAST3 over UDP, with flow control and no other protocol. The view of two members is fixed, as the peers
 * of a Bowline node can be. Messages are delivered on the thread that reads the socket, which saves a hand-over.
 */
final class JGroupsLink implements Link {
    private static final int BUNDLE_BYTES = 1400;  // with its header, a bundle fits an MTU of 1500 bytes
    private static final int RETRANSMIT_MS = 2;
    private static final int WINDOW_MESSAGES = 2048;
    private static final int ASK_AGAIN_MS = 50;  // for credits and for a connection's first message; by default seconds
    private static final int SOCKET_BYTES = 8 << 20;

    private final JChannel channel;
    private final Address other;
    private final boolean bundles;
    private volatile boolean isFlooded;

    JGroupsLink(PeerOptions options, Receiver receiver) throws Exception {
        if (options.subscribers() > 1) {
            throw new IllegalArgumentException("--subscribers: must be 1, because UNICAST3 has only one receiver");
        }
        Logger.getLogger("").setLevel(Level.SEVERE);
        final Address own = new UUID(0, options.serves() ? 2 : 1);
        other = new UUID(0, options.serves() ? 1 : 2);
        // A bundler has a thread of its own, which pays only if several messages fit a datagram.
        bundles = options.floods() && options.size() < BUNDLE_BYTES / 2;
        final UDP udp = new UDP().setUcastRecvBufSize(SOCKET_BYTES).setUcastSendBufSize(SOCKET_BYTES);
        udp.setMulticasting(false).setBindAddress(InetAddress.getByName(options.text("--own-address")))
            .setBindPort(options.number("--own-port")).setPortRange(0)
            .setBundler(bundles ? new PerDestinationBundler().setMaxSize(BUNDLE_BYTES) : new NoBundler());
        udp.setValue("message_processing_policy", "all-direct");
        udp.enableStats(false);
        final UNICAST3 unicast = new UNICAST3().setXmitInterval(RETRANSMIT_MS).setSyncMinInterval(ASK_AGAIN_MS);
        unicast.setValue("log_not_found_msgs", false);
        final UFC flowControl = new UFC();
        flowControl.setMaxCredits((long) WINDOW_MESSAGES * (options.sizeMin() + options.size()) / 2)
            .setMinThreshold(0.75).setMaxBlockTime(ASK_AGAIN_MS);
        channel = new JChannel(udp, unicast, flowControl).addAddressGenerator(() -> own);
        final UnsafeBuffer arrived = new UnsafeBuffer(new byte[0]);
        channel.setReceiver(new org.jgroups.Receiver() {
            @Override
            public void receive(Message message) {
                arrived.wrap(message.getArray(), message.getOffset(), message.getLength());
                if (!isFlooded && Messages.kindOf(arrived, 0, message.getLength()) == Messages.FLOOD) {
                    isFlooded = true;
                }
                receiver.onMessage(arrived, 0, message.getLength());
            }
        });
        udp.getDiagnosticsHandler().setEnabled(false);  // it would join a multicast group on every interface
        channel.connect("bench");
        udp.addPhysicalAddressToCache(other,
            new IpAddress(InetAddress.getByName(options.text("--address")), options.number("--port")));
        channel.down(new Event(Event.VIEW_CHANGE, View.create(new UUID(0, 1), 1, own, other)));
    }

    /** Blocks while the window is full. UNICAST3 keeps the array until it is acknowledged, so each needs a new one. */
    @Override
    public boolean send(DirectBuffer buffer, int offset, int length) {
        final byte[] copy = new byte[length];
        buffer.getBytes(offset, copy);
        try {
            channel.send(new BytesMessage(other, copy));
        } catch (Exception error) {
            throw new IllegalStateException(error);
        }
        return true;
    }

    @Override
    public void progress() {
    }

    /** Gives the core to JGroups' threads. Between round trips it stays awake, because an idle core wakes slowly. */
    @Override
    public void poll() {
        if (isFlooded) {
            LockSupport.parkNanos(Long.MAX_VALUE);
        } else {
            Thread.yield();
        }
    }

    @Override
    public String setting() {
        return "version " + Version.printVersion().split(" ")[0] + ", only UDP, UNICAST3 and UFC, with a fixed view; "
            + "xmit_interval of " + RETRANSMIT_MS + " ms, credits for " + WINDOW_MESSAGES + " messages, delivery on "
            + "the thread that reads the socket; a flood of short messages is bundled up to " + BUNDLE_BYTES
            + " bytes, and nothing else is; all threads of an end share one core";
    }

    @Override
    public void close() {
        channel.close();
    }
}
