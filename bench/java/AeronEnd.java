import java.io.File;
import java.nio.ByteBuffer;
import java.util.List;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Aeron's Java client on shared memory. */
final class AeronEnd implements RoundTrip.End {
    private final UnsafeBuffer payload = new UnsafeBuffer(ByteBuffer.allocateDirect(RoundTrip.MESSAGE_BYTES));
    private final Link link;
    private boolean isAnswered;

    AeronEnd(boolean echoes, String folder) {
        final Link.Receiver onAnswer =
            (buffer, offset, length) -> isAnswered = buffer.getByte(offset) == payload.getByte(0);
        link = new AeronLink(echoes, new File(folder, "aeron"), System.getProperty("term"), List.of(), List.of(),
            RoundTrip.MESSAGE_BYTES, List.of(echoes ? this::send : onAnswer));
    }

    private void send(DirectBuffer buffer, int offset, int length) {
        while (!link.send(buffer, offset, length)) {
            link.progress();
        }
    }

    @Override
    public void ping(byte mark) {
        payload.putByte(0, mark);
        send(payload, 0, RoundTrip.MESSAGE_BYTES);
        for (isAnswered = false; !isAnswered;) {
            link.poll();
        }
    }

    @Override
    public void echo() {
        link.poll();
    }
}
