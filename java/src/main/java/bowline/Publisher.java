package bowline;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/** A topic of this node, or its way to submit to a replicated topic. */
public final class Publisher extends Outlet implements AutoCloseable {
    private static final int STATUS_BYTES = 48;
    private static final int SUBMITTER_STATUS_BYTES = 48;
    private static final int SYNCED = 32;
    private static final int COMMITTED = 16;

    Publisher(Engine engine, long handle, String topic) {
        super(engine, handle, topic);
    }

    @Override
    long nativeSend(long address, int length) {
        return Native.publisherSend(handle, address, length);
    }

    @Override
    long nativeTryClaim(int length) {
        return Native.publisherTryClaim(handle, length);
    }

    @Override
    long nativeCommit() {
        return Native.publisherCommit(handle);
    }

    @Override
    long nativeAbandon() {
        return Native.publisherAbandon(handle);
    }

    @Override
    long nativeTransmit() {
        return Native.publisherTransmit(handle);
    }

    @Override
    long nativeOpenSender(int queueBytes) {
        return Native.publisherOpenSender(handle, queueBytes);
    }

    /** Like {@link #send(byte[])}, with a message key. */
    public long sendKeyed(long key, byte[] bytes) {
        return sendKeyed(key, bytes, 0, bytes.length);
    }

    /** Like {@link #send(byte[], int, int)}, with a message key. */
    public long sendKeyed(long key, byte[] bytes, int offset, int length) {
        engine.enter();
        return sent(Native.publisherSendKeyed(handle, key, staging.addressOf(bytes, offset, length), length));
    }

    /** Like {@link #send(ByteBuffer)}, with a message key. */
    public long sendKeyed(long key, ByteBuffer buffer) {
        engine.enter();
        final int length = buffer.remaining();
        final long address = staging.addressOf(buffer, buffer.position(), length);
        return sent(Native.publisherSendKeyed(handle, key, address, length));
    }

    /** Like {@link #send(Payload)}, with a message key. */
    public long sendKeyed(long key, Payload payload) {
        engine.enter();
        return sent(Native.publisherSendKeyed(handle, key, payload.address(), payload.length()));
    }

    /**
     * Like {@link #sendKeyed(long, byte[])}, for the last message of a key. That frees the key's place among
     * {@link PublishOptions#keysMax}, and leaves it without an initial value.
     */
    public long retireKey(long key, byte[] lastMessage) {
        engine.enter();
        final long address = staging.addressOf(lastMessage, 0, lastMessage.length);
        return sent(Native.publisherRetireKey(handle, key, address, lastMessage.length));
    }

    /**
     * Like {@link #send(byte[])}, to relay an exchange's feed. Every reader gets the events right before this message.
     * Only their kind, first and last are used.
     *
     * <p>There must be one to four of INGEST_GAP, INGEST_RESTARTED, FEED_STARTED, FEED_OVERLAP and FEED_INCOMPLETE. The
     * topic must have timestamps, and must not be replicated.
     */
    public long sendWithIngestEvents(byte[] bytes, List<Event> events) {
        final long[] words =
            events.stream().flatMapToLong(it -> LongStream.of(it.kind().ordinal(), it.first(), it.last())).toArray();
        engine.enter();
        final long address = staging.addressOf(bytes, 0, bytes.length);
        return sent(Native.publisherSendWithIngestEvents(handle, address, bytes.length, words));
    }

    /** Like {@link #tryClaim(int)}, with a message key. */
    public Claim tryClaimKeyed(long key, int length) {
        enterToClaim(length);
        return claimed(Native.publisherTryClaimKeyed(handle, key, length), length);
    }

    /** Returns the epoch, which distinguishes this topic log from earlier ones of the same name. */
    public long epoch() {
        engine.owner.check();
        return Native.publisherEpoch(handle);
    }

    /** Returns the largest size of a message without a key. */
    public int messageMax() {
        engine.owner.check();
        return (int) Native.publisherMessageMax(handle);
    }

    /** Asks the journal to sync all messages so far. {@link #status()} tells when that is done. */
    public void requestSync() {
        engine.owner.check();
        Native.check(Native.publisherRequestSync(handle));
    }

    /** Returns which messages the topic has, and which of them are on disk. It also works after the stop. */
    public PublisherStatus status() {
        return PublisherStatus.read(readStatus());
    }

    /** Returns {@link PublisherStatus#synced()} without allocating. */
    public long synced() {
        return Memory.getLong(readStatus() + SYNCED);
    }

    private long readStatus() {
        engine.owner.check();
        final long status = engine.scratch(STATUS_BYTES);
        Native.check(Native.publisherStatus(handle, status));
        return status;
    }

    /** Returns how far this node has got with submitting to a replicated topic. It also works after the stop. */
    public SubmitterStatus submitterStatus() {
        return SubmitterStatus.read(readSubmitterStatus());
    }

    /** Returns {@link SubmitterStatus#committed()} without allocating. */
    public long committed() {
        return Memory.getLong(readSubmitterStatus() + COMMITTED);
    }

    private long readSubmitterStatus() {
        engine.owner.check();
        final long status = engine.scratch(SUBMITTER_STATUS_BYTES);
        Native.check(Native.submitterStatus(handle, status));
        return status;
    }

    /** Returns whether this process has submitted that message, and knows it to be committed. */
    public boolean isCommitted(long number) {
        engine.owner.check();
        return Native.publisherIsCommitted(handle, number) != 0;
    }

    /**
     * Withdraws the submitted messages from first to last, unless a leader has already put them in order. Each is later
     * either committed, or reported by {@link EventKind#SUBMISSIONS_DROPPED}.
     */
    public void withdraw(long first, long last) {
        engine.enter();
        Native.check(Native.publisherWithdraw(handle, first, last));
    }

    /**
     * With {@link PublishOptions#service(String)}, says that the following messages are the results of the cause, which
     * is usually the number of the message that is being handled. Causes never decrease.
     */
    public void setCause(long cause) {
        engine.enter();
        Native.check(Native.publisherSetCause(handle, cause));
    }

    /**
     * With {@link PublishOptions#service(String)}, names the replicated topic whose message numbers are the causes.
     * Call it before the first {@link #setCause(long)}. You need it only if this node reads several replicated topics
     * besides that of the results, and has not loaded the snapshot of exactly one.
     */
    public void setInput(String topic) {
        engine.enter();
        try (Arena arguments = new Arena()) {
            Native.check(Native.publisherSetInput(handle, arguments.text(topic)));
        }
    }

    /** Returns why the journal is not accepting messages, if that is so. */
    public Optional<String> journalError() {
        engine.owner.check();
        try (Arena arena = new Arena()) {
            final long length = arena.allocate(Long.BYTES);
            for (;;) {
                final long capacity = Memory.getLong(length) + 1;
                final long text = arena.allocate(capacity);
                final long status = Native.publisherJournalError(handle, text, capacity, length);
                if (Status.of(status) != Status.TOO_LARGE) {
                    Native.check(status);
                    return Optional.of(Memory.getText(text)).filter(it -> !it.isEmpty());
                }
            }
        }
    }

    /** Returns the subscribers as of the last poll. */
    public List<SubscriberStatus> subscribers() {
        engine.owner.check();
        return Struct.list(each -> Native.publisherSubscribers(handle, each), at -> SubscriberStatus.read(engine, at));
    }

    /** Returns how many messages that subscriber has missed in gaps as of the last poll, or 0 if it is not listed. */
    public long missedBy(Peer subscriber) {
        engine.owner.check();
        final List<Long> counts = Struct.list(each -> Native.publisherSubscribers(handle, each),
            at -> SubscriberStatus.read(engine, at).peer().equals(subscriber) ? Native.subscriberMissed(at) : 0L);
        return counts.stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Ends the topic without waiting. Keep polling until {@link EventKind#TOPIC_CLOSED}, or stop the engine. The call
     * does nothing if the topic or the engine has ended already.
     */
    @Override
    public void close() {
        if (!engine.owner.isClosed()) {
            engine.enter();
            Native.checkUnlessClosed(Native.publisherClose(handle));
        }
    }
}
