import java.io.File;
import java.nio.ByteBuffer;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.FragmentHandler;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Aeron's Java client on shared memory, with an exclusive publication each way. There is no core for the driver or the
 * conductors, so the polling threads invoke them, after one message in 256 and when the window is full.
 */
final class AeronEnd implements RoundTrip.End {
    private static final String IPC = "aeron:ipc?term-length=" + System.getProperty("term");
    private static final int INVOKE_EVERY = 256;

    private final AgentInvoker driver;  // only the echoing end has it
    private final Aeron aeron;
    private final ExclusivePublication publication;
    private final Image image;
    private final UnsafeBuffer payload = new UnsafeBuffer(ByteBuffer.allocateDirect(RoundTrip.MESSAGE_BYTES));
    private final FragmentHandler onAnswer;
    private final FragmentHandler onQuestion;
    private boolean isAnswered;
    private int messages;
    private int idlePolls;

    AeronEnd(boolean echoes, String folder) {
        final String shared = new File(folder, "aeron").getPath();
        driver = !echoes ? null : MediaDriver.launch(new MediaDriver.Context().aeronDirectoryName(shared)
            .threadingMode(ThreadingMode.INVOKER).termBufferSparseFile(false)).sharedAgentInvoker();
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(shared).driverAgentInvoker(driver)
            .useConductorAgentInvoker(true).preTouchMappedMemory(true));
        final Subscription subscription = aeron.addSubscription(IPC, echoes ? 1 : 2);
        publication = aeron.addExclusivePublication(IPC, echoes ? 2 : 1);
        while (subscription.imageCount() == 0 || !publication.isConnected()) {
            invoke();
        }
        image = subscription.imageAtIndex(0);
        onAnswer = (buffer, offset, length, header) -> isAnswered = buffer.getByte(offset) == payload.getByte(0);
        onQuestion = (buffer, offset, length, header) -> {
            while (publication.offer(buffer, offset, length) < 0) {
                invoke();
            }
        };
    }

    private void invoke() {
        if (driver != null) {
            driver.invoke();
        }
        aeron.conductorAgentInvoker().invoke();
    }

    @Override
    public void ping(byte mark) {
        payload.putByte(0, mark);
        while (publication.offer(payload) < 0) {
            invoke();
        }
        if (++messages % INVOKE_EVERY == 0) {
            invoke();
        }
        for (isAnswered = false; !isAnswered;) {
            image.poll(onAnswer, 1);
        }
    }

    @Override
    public void echo() {
        final boolean isDue = image.poll(onQuestion, 1) > 0 ? ++messages % INVOKE_EVERY == 0 : ++idlePolls > 100_000;
        if (isDue) {
            idlePolls = 0;
            invoke();
        }
    }
}
