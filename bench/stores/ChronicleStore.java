import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.SyncMode;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.wire.DocumentContext;

/** Chronicle Queue, with one queue for each channel. It syncs only when asked. */
final class ChronicleStore implements Sample.Store {
    private final String folder;
    private final SyncMode mode;

    ChronicleStore(String folder, boolean syncs) {
        mode = syncs ? SyncMode.SYNC : SyncMode.NONE;
        this.folder = folder;
    }

    @Override
    public Sample.Channel open(int id) {
        final ChronicleQueue queue = ChronicleQueue.singleBuilder(folder + "/queue" + id).syncMode(mode).build();
        final ExcerptAppender appender = queue.createAppender();
        final ExcerptTailer tailer = queue.createTailer();
        appender.singleThreadedCheckDisabled(true);  // each is used by one thread, but not by this one
        tailer.singleThreadedCheckDisabled(true);
        return new Sample.Channel() {
            @Override
            public boolean send(long number) {
                try (DocumentContext document = appender.writingDocument()) {
                    final Bytes<?> bytes = document.wire().bytes();
                    for (int at = 0; at < Sample.MESSAGE_BYTES; at += Long.BYTES) {
                        bytes.writeLong(at == 0 ? number : 0);
                    }
                }
                return true;
            }

            @Override
            public long receive() {
                long sum = 0;
                try (DocumentContext document = tailer.readingDocument()) {
                    for (int at = 0; document.isPresent() && at < Sample.MESSAGE_BYTES; at += Long.BYTES) {
                        sum += document.wire().bytes().readLong();
                    }
                }
                return sum;
            }

            @Override
            public void awaitSync() {
                appender.sync();
            }
        };
    }
}
