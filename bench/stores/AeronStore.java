import java.io.File;
import java.nio.ByteBuffer;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.ArchivingMediaDriver;
import io.aeron.archive.client.AeronArchive;
import io.aeron.archive.status.RecordingPos;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.FragmentHandler;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersReader;

/**
 * Aeron Archive, which records a publication on shared memory for each channel. The driver and the archive share one
 * thread. With `syncs`, that thread spins on a core of its own and syncs each write. Otherwise it has no core, and
 * works every 10 ms, like Bowline's journal.
 */
final class AeronStore implements Sample.Store {
    private static final String IPC = "aeron:ipc?term-length=16m";

    private final boolean syncs;
    private final AeronArchive archive;

    AeronStore(String folder, boolean syncs) {
        this.syncs = syncs;
        final String shared = "/dev/shm/" + new File(folder).getName();
        final ArchivingMediaDriver driver = ArchivingMediaDriver.launch(
            new MediaDriver.Context()
                .aeronDirectoryName(shared)
                .threadingMode(ThreadingMode.INVOKER)
                .termBufferSparseFile(false),
            new Archive.Context()
                .aeronDirectoryName(shared)
                .archiveDir(new File(folder, "archive"))
                .controlChannelEnabled(false)
                .archiveClientContext(new AeronArchive.Context().controlResponseChannel("aeron:ipc"))
                .replicationChannel("aeron:udp?endpoint=127.0.0.1:0")
                .recordingEventsEnabled(false)
                .threadingMode(ArchiveThreadingMode.INVOKER)
                .idleStrategySupplier(() -> syncs ? BusySpinIdleStrategy.INSTANCE : new SleepingMillisIdleStrategy(10))
                .fileSyncLevel(syncs ? 1 : 0)
                .catalogFileSyncLevel(syncs ? 1 : 0));
        new Thread(() -> {
            final IdleStrategy idle = driver.archive().context().idleStrategy();
            while (true) {
                idle.idle(driver.archive().invoker().invoke());  // which also invokes the driver
            }
        }, "archive").start();
        archive = AeronArchive.connect(new AeronArchive.Context()
            .aeron(Aeron.connect(new Aeron.Context().aeronDirectoryName(shared).preTouchMappedMemory(true)))
            .controlRequestChannel("aeron:ipc")
            .controlResponseChannel("aeron:ipc"));
    }

    @Override
    public Sample.Channel open(int id) {
        final Aeron aeron = archive.context().aeron();
        final int stream = 1000 + id;
        final Subscription subscription = syncs ? null : aeron.addSubscription(IPC, stream);
        final ExclusivePublication publication = archive.addRecordedExclusivePublication(IPC, stream);
        final CountersReader counters = aeron.countersReader();
        int found = Aeron.NULL_VALUE;
        while (found == Aeron.NULL_VALUE || (subscription != null && !subscription.isConnected())) {
            Thread.yield();
            found = RecordingPos.findCounterIdBySession(counters, publication.sessionId(), archive.archiveId());
        }
        final int recorded = found;
        return new Sample.Channel() {
            private final UnsafeBuffer message = new UnsafeBuffer(ByteBuffer.allocateDirect(Sample.MESSAGE_BYTES));
            private final long[] sum = new long[32];  // only the middle is used, to keep it off the sender's cache lines
            private final FragmentHandler handler = (buffer, offset, length, header) -> {
                for (int at = 0; at < length; at += Long.BYTES) {
                    sum[16] += buffer.getLong(offset + at);
                }
            };

            @Override
            public boolean send(long number) {
                message.putLong(0, number);
                return publication.offer(message) > 0;
            }

            @Override
            public long receive() {
                sum[16] = 0;
                subscription.poll(handler, 1);
                return sum[16];
            }

            @Override
            public void awaitSync() {
                while (counters.getCounterValue(recorded) < publication.position()) {
                    Thread.onSpinWait();
                }
            }
        };
    }
}
