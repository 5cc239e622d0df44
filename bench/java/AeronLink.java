import java.io.File;
import java.util.ArrayList;
import java.util.List;

import io.aeron.Aeron;
import io.aeron.AeronVersion;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.FragmentHandler;
import org.agrona.DirectBuffer;
import org.agrona.IoUtil;
import org.agrona.concurrent.AgentInvoker;

/**
 * Aeron's Java client and driver, with an exclusive publication each way. There is no core for the driver or the
 * conductors, so the polling threads invoke them. On shared memory they do so rarely, and only the server has a driver.
 */
final class AeronLink implements Link {
    private static final int INVOKE_AFTER_BYTES = 24 << 10;  // 256 short messages, and less than any window
    private static final int INVOKE_AFTER_IDLE_POLLS = 100_000;
    private static final String TERM = "256k";
    private static final int FRAME_HEADER_BYTES = 32;
    private static final int MESSAGES_PER_POLL = 256;
    private static final int UDP_MTU = 1472;
    private static final int UDP_WINDOW = 128 << 10;
    private static final long RETRANSMIT_AGAIN_NS = 200_000;  // by default, a lost retransmission costs 10 ms
    // A lost status message can stop a flood until the next one. Many of them would show in the tail of a cold start.
    private static final int LONG_MESSAGE_BYTES = 1024;
    private static final long STATUS_NS = 200_000_000;
    private static final long STATUS_NS_OF_LONG_MESSAGES = 5_000_000;
    private static final long PAUSE_NS_MAX = 3_600_000_000_000L;  // both ends are stopped while others have their turns
    private static final long CONNECT_NS = 30_000_000_000L;

    private final File folder;
    private final boolean isUdp;
    private final AgentInvoker driver;
    private final Aeron aeron;
    private final ExclusivePublication publication;
    private final int destinations;
    private final Image[] images;
    private final FragmentHandler[] handlers;
    private int bytes;
    private int idlePolls;

    /**
     * Each receiver gets a subscription. Over UDP, each also has an endpoint in `own`, as ADDRESS:PORT, and messages go
     * to all of `others`. Without endpoints, the link is shared memory in `folder`.
     */
    AeronLink(boolean serves, File folder, List<String> own, List<String> others, int size, List<Receiver> receivers) {
        this.folder = folder;
        isUdp = !own.isEmpty();
        destinations = others.size();
        driver = !serves && !isUdp ? null : MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(folder.getPath()).dirDeleteOnStart(true).threadingMode(ThreadingMode.INVOKER)
            .termBufferSparseFile(false).performStorageChecks(false).mtuLength(UDP_MTU).initialWindowLength(UDP_WINDOW)
            .socketRcvbufLength(2 * UDP_WINDOW).retransmitUnicastLingerNs(RETRANSMIT_AGAIN_NS)
            .clientLivenessTimeoutNs(PAUSE_NS_MAX).publicationUnblockTimeoutNs(2 * PAUSE_NS_MAX)
            .imageLivenessTimeoutNs(PAUSE_NS_MAX).publicationConnectionTimeoutNs(PAUSE_NS_MAX)
            .statusMessageTimeoutNs(size < LONG_MESSAGE_BYTES ? STATUS_NS : STATUS_NS_OF_LONG_MESSAGES))
            .sharedAgentInvoker();
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(folder.getPath()).driverAgentInvoker(driver)
            .useConductorAgentInvoker(true).preTouchMappedMemory(true).driverTimeoutMs(PAUSE_NS_MAX / 1_000_000));
        final List<Subscription> subscriptions = new ArrayList<>();
        for (int i = 0; i < receivers.size(); ++i) {
            subscriptions.add(aeron.addSubscription(channel(own, i), serves ? 1 : 2));
        }
        publication = publish(others, serves ? 2 : 1);
        final long latest = System.nanoTime() + CONNECT_NS;
        while (subscriptions.stream().anyMatch(Subscription::hasNoImages) || !publication.isConnected()) {
            if (System.nanoTime() > latest) {
                close();
                throw new IllegalStateException("the other end does not answer: does it run, with the same options?");
            }
            invoke();
        }
        images = subscriptions.stream().map(subscription -> subscription.imageAtIndex(0)).toArray(Image[]::new);
        handlers = receivers.stream().map(this::handlerOf).toArray(FragmentHandler[]::new);
    }

    private FragmentHandler handlerOf(Receiver receiver) {
        return (buffer, offset, length, header) -> {
            receiver.onMessage(buffer, offset, length);
            bytes += length + FRAME_HEADER_BYTES;
        };
    }

    private String channel(List<String> endpoints, int index) {
        return (isUdp ? "aeron:udp?endpoint=" + endpoints.get(index) + "|" : "aeron:ipc?") + "term-length=" + TERM;
    }

    /** With several destinations, the slowest sets the pace, and the publication connects once all have answered. */
    private ExclusivePublication publish(List<String> others, int stream) {
        if (others.size() <= 1) {
            return aeron.addExclusivePublication(channel(others, 0), stream);
        }
        final ExclusivePublication toAll = aeron.addExclusivePublication("aeron:udp?control-mode=manual|fc=min,g:/"
            + others.size() + ",t:" + PAUSE_NS_MAX + "ns|term-length=" + TERM, stream);
        others.forEach(endpoint -> toAll.addDestination("aeron:udp?endpoint=" + endpoint));
        return toAll;
    }

    private void invoke() {
        if (driver != null) {
            driver.invoke();
        }
        aeron.conductorAgentInvoker().invoke();
    }

    @Override
    public boolean send(DirectBuffer buffer, int offset, int length) {
        long result;
        do {
            result = publication.offer(buffer, offset, length);
        } while (result == Publication.ADMIN_ACTION);
        return result > 0;
    }

    @Override
    public void progress() {
        // The driver transmits one datagram each time, and returns its length among the work that it has done.
        while (isUdp && driver.invoke() > UDP_MTU / 2) {
            idlePolls = 0;
        }
        if (bytes >= INVOKE_AFTER_BYTES * images.length || ++idlePolls > INVOKE_AFTER_IDLE_POLLS) {
            bytes = 0;
            idlePolls = 0;
            invoke();
        }
    }

    @Override
    public void poll() {
        progress();
        for (int i = 0; i < images.length; ++i) {
            images[i].poll(handlers[i], MESSAGES_PER_POLL);
        }
    }

    @Override
    public String setting() {
        return "version " + AeronVersion.VERSION + ", Java client and Java driver, term length " + TERM
            + ", term buffers in /dev/shm that are pre-touched and not sparse, exclusive publications, no bounds "
            + "checks, busy spin; " + (isUdp ? "UDP with an MTU of " + UDP_MTU + " bytes, with a driver invoked in "
            + "each poll of each end" : "IPC, with the driver invoked on the replying end's polling thread, when the "
            + "link is idle and after every " + (INVOKE_AFTER_BYTES >> 10) + " KiB")
            + (destinations > 1 ? "; multi-destination cast, at the pace of the slowest" : "");
    }

    /** Only removes the files, since another thread may still poll. */
    @Override
    public void close() {
        if (driver != null) {
            IoUtil.delete(folder, true);
        }
    }
}
