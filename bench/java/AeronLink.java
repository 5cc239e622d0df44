import java.io.File;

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
    private final String term;
    private final AgentInvoker driver;
    private final Aeron aeron;
    private final ExclusivePublication publication;
    private final Image image;
    private final FragmentHandler handler;
    private int bytes;
    private int idlePolls;

    /** Over UDP between two endpoints, each ADDRESS:PORT. If those are null, over shared memory in `folder`. */
    AeronLink(boolean serves, File folder, String term, String own, String other, int size, Receiver receiver) {
        this.folder = folder;
        this.term = term;
        isUdp = own != null;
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
        final Subscription subscription = aeron.addSubscription(channel(own), serves ? 1 : 2);
        publication = aeron.addExclusivePublication(channel(other), serves ? 2 : 1);
        final long latest = System.nanoTime() + CONNECT_NS;
        while (subscription.imageCount() == 0 || !publication.isConnected()) {
            if (System.nanoTime() > latest) {
                close();
                throw new IllegalStateException("the other end does not answer: does it run, with the same options?");
            }
            invoke();
        }
        image = subscription.imageAtIndex(0);
        handler = (buffer, offset, length, header) -> {
            receiver.onMessage(buffer, offset, length);
            bytes += length + FRAME_HEADER_BYTES;
        };
    }

    private String channel(String endpoint) {
        return (isUdp ? "aeron:udp?endpoint=" + endpoint + "|" : "aeron:ipc?") + "term-length=" + term;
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
        if (bytes >= INVOKE_AFTER_BYTES || ++idlePolls > INVOKE_AFTER_IDLE_POLLS) {
            bytes = 0;
            idlePolls = 0;
            invoke();
        }
    }

    @Override
    public void poll() {
        progress();
        image.poll(handler, MESSAGES_PER_POLL);
    }

    @Override
    public String setting() {
        return "version " + AeronVersion.VERSION + ", Java client and Java driver, term length " + term
            + ", term buffers in /dev/shm that are pre-touched and not sparse, exclusive publications, no bounds "
            + "checks, busy spin; " + (isUdp ? "UDP with an MTU of " + UDP_MTU + " bytes, with a driver invoked in "
            + "each poll of each end" : "IPC, with the driver invoked on the replying end's polling thread, when the "
            + "link is idle and after every " + (INVOKE_AFTER_BYTES >> 10) + " KiB");
    }

    /** Only removes the files, since another thread may still poll. */
    @Override
    public void close() {
        if (driver != null) {
            IoUtil.delete(folder, true);
        }
    }
}
