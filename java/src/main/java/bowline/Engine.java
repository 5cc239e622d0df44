package bowline;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;

/**
 * A running node. It belongs to the thread that has started it, which must be a platform thread. Other threads may
 * call {@link #wake()}, {@link #requestStop()}, {@link #health()} and {@link #attach()}, and send through a
 * {@link Sender}. If the owner ends without closing or detaching the engine, and no thread attaches it within 5
 * seconds, the engine is closed.
 *
 * <p>The diagnostic log goes to the {@link System.Logger} {@code bowline.NAME}, where NAME is the node's name. If the
 * engine starts with {@code log_format = json}, it goes to standard error.
 */
public final class Engine implements AutoCloseable {
    private static final int POLL_LIMIT = 256;
    private static final int SCRATCH_BYTES = 128;
    private static final String CLOSED = "the engine is closed: start a new one, and take peers and topics from that";

    final Owner owner = new Owner(Owner.platformThread());
    final Names submitters = new Names();
    private final Log log = new Log();
    private final Closer closer = new Closer(this, log);
    private final Arena arena = new Arena();
    private final long scratch = arena.allocate(SCRATCH_BYTES);
    private final boolean isSimulated;
    private final long handle;
    private final Dispatcher dispatcher;
    private Table<Peer> peers = new Table<>();
    private Table<String> topics = new Table<>();  // by the address of the name
    private Waiter waiter = new Waiter(this);
    private Claim claim;  // the open one, or null
    private long waker;  // opened when it is first needed, and guarded by `owner`

    /** A simulated engine gets no helper threads: its world closes it, and keeps its log. */
    Engine(Config config, boolean isSimulated) {
        this.isSimulated = isSimulated;
        final long items;
        try {
            items = arena.allocate(Dispatcher.ITEMS_BYTES);
            if (!isSimulated) {
                closer.start();  // now, since a later thread would inherit the CPU to which the engine may pin this one
            }
            handle = config.use(settings -> {
                if (!isSimulated) {
                    log.open(settings);
                }
                return Native.result(Native.engineStart(settings));
            });
        } catch (RuntimeException | Error error) {
            owner.close(CLOSED);
            closer.onOwnerChanged();
            log.close();
            arena.close();
            throw error;
        }
        dispatcher = new Dispatcher(this, handle, items);
    }

    /** Starts a node. A process can run one engine on DPDK, and any number on {@code host} and {@code udp}. */
    public static Engine start(Config config) {
        final SimulatedProcess process = SimulatedProcess.current();
        return process == null ? new Engine(config, false) : process.startEngine(config);
    }

    /** Polls for up to 256 messages and events: see {@link #poll(Handler, int)}. */
    public int poll(Handler handler) {
        return poll(handler, POLL_LIMIT);
    }

    /**
     * Runs the engine once, and passes up to {@code limit} messages and events to the handler, in order. Returns their
     * number. If the handler throws, its item counts as handled, and the next poll continues with the following one.
     * A limit of 0 keeps the node running without reading, which passes back-pressure on to those who send to it.
     */
    public int poll(Handler handler, int limit) {
        Objects.requireNonNull(handler);
        enterLoop();
        if (limit < 0) {
            throw new BowlineException(Status.INVALID_ARGUMENT, "limit: must be 0 or more, not " + limit);
        }
        return dispatcher.poll(handler, limit);
    }

    /** In a handler, ends the poll after the current item. The others wait for the next poll. A stop goes on. */
    public void breakPoll() {
        owner.check();
        if (!dispatcher.isInHandler()) {
            throw new BowlineException(Status.WRONG_STATE, "there is no poll to end: call this from its handler");
        }
        dispatcher.breakPoll();
    }

    /**
     * Sleeps until a poll has work, and returns true, or until a signal arrives. {@link #wake()} and
     * {@link Thread#interrupt()} end the wait. An interrupt stays set, and until it is cleared no wait sleeps.
     */
    public boolean await() {
        return await(Times.FOR_EVER);
    }

    /** Like {@link #await()}, but returns false after the timeout. */
    public boolean await(Duration timeout) {
        return await(Times.nanos(timeout));
    }

    private boolean await(long nanos) {
        enterLoop();
        if (!waiter.isOpen()) {
            waiter = new Waiter(this);
        }
        final long left = dispatcher.nanosLeft();
        final boolean endsRequest = left != Times.FOR_EVER && (nanos == Times.FOR_EVER || left <= nanos);
        return waiter.await(handle, endsRequest ? left : nanos) || (endsRequest && dispatcher.nanosLeft() == 0);
    }

    /** Ends the current wait, or else the next one. Any thread may call it. It does nothing after the close. */
    public void wake() {
        callWaker(Native::wakerWake);
    }

    /** Like {@link #wake()}, and makes {@link #stopRequested()} return true. The owner should then stop the engine. */
    public void requestStop() {
        callWaker(Native::wakerRequestStop);
    }

    private void callWaker(LongUnaryOperator call) {
        synchronized (owner) {
            if (!owner.isClosed()) {
                waker = waker != 0 ? waker : Native.result(Native.engineOpenWaker(handle));
                call.applyAsLong(waker);
            }
        }
    }

    /**
     * Returns whether {@link #requestStop()}, a shutdown hook's {@link #close()} or {@code bowline ctl stop} has asked
     * the program to stop, this thread is interrupted, or the engine has failed: see {@link Health#deviceError()}. The
     * engine rejects that command until the program has called this method once.
     */
    public boolean stopRequested() {
        owner.check();
        closer.onStopRequestRead();
        return Native.engineStopRequested(handle) != 0 || Thread.currentThread().isInterrupted();
    }

    /** Stops with a linger time of one second: see {@link #stop(Handler, Duration)}. */
    public void stop(Handler handler) {
        stop(handler, Duration.ofSeconds(1));
    }

    /**
     * Waits up to {@code linger} for the peers to handle this node's messages, and ends the node. The handler gets
     * every message that the node has acknowledged, and the last reports. If it throws, it still gets all the others,
     * and this call then throws the first exception. A second stop does nothing. You must still close the engine.
     * An interrupt does not shorten the wait, so an interrupted task still delivers its last messages.
     */
    public void stop(Handler handler, Duration linger) {
        Objects.requireNonNull(handler);
        enterOutsideHandler();
        closer.onStop(Times.nanos(linger));
        dispatcher.stop(handler, Times.nanos(linger));
        log.close();
    }

    /**
     * Frees the engine. If it is still running, it stops without a handler, and the peers report the messages that it
     * has not read. Another thread may close an engine that has no owner. A second close does nothing.
     *
     * <p>In a shutdown hook, the call requests a stop, and waits until the owner has closed the engine, for up to 10
     * seconds and the linger time of its stop. If the program has never called {@link #stopRequested()}, the owner's
     * next poll or wait closes the engine and throws. An owner that has called {@link System#exit(int)} cannot do that.
     */
    @Override
    public void close() {
        if (owner.isCurrent() || !Threads.isJvmExiting() || closer.awaitOwner()) {
            free(CLOSED);
            log.close();
        }
    }

    /** `why` is the text for later calls. */
    void free(String why) {
        synchronized (owner) {
            if (owner.isClosed()) {
                return;
            }
            owner.attach(handle);
            enterOutsideHandler();
            Native.check(Native.engineDestroy(handle));
            owner.close(why);
            closer.onOwnerChanged();
            dispatcher.close();
            Native.wakerClose(waker);
            arena.close();
        }
    }

    /** Gives up the engine for another thread to attach. An inline engine does not run in the meantime. */
    public void detach() {
        enterOutsideHandler();
        owner.detach(handle);
    }

    /** Makes this thread the owner of an engine that was detached, or whose owner has just ended. */
    public void attach() {
        owner.attach(handle);
        closer.onOwnerChanged();
        endClaim();  // an owner that has ended may have left one open
    }

    /** Returns the peer of this name, or this node itself. The result is always the same object. */
    public Peer peer(String name) {
        enter();
        try (Arena arguments = new Arena()) {
            return peerAt(Native.result(Native.enginePeer(handle, arguments.text(name))));
        }
    }

    /** Returns the peers that this node knows now. */
    public List<Peer> peers() {
        owner.check();
        final List<Peer> found = new ArrayList<>();
        for (long peer; (peer = Native.enginePeerAt(handle, found.size())) != 0;) {
            found.add(peerAt(peer));
        }
        return List.copyOf(found);
    }

    /** Opens a topic with the default options. */
    public Publisher publish(String topic) {
        return publish(topic, new PublishOptions());
    }

    /** Opens a topic, or begins to submit to a replicated one. Subscribers can join only while you poll. */
    public Publisher publish(String topic, PublishOptions options) {
        enter();
        try (Arena arguments = new Arena()) {
            final long publisher = Native.enginePublish(handle, arguments.text(topic), options.toStruct(arguments));
            return new Publisher(this, Native.result(publisher), topic);
        }
    }

    /** Subscribes with the default options. */
    public Subscription subscribe(String pattern) {
        return subscribe(pattern, new SubscribeOptions());
    }

    /** Subscribes to every topic that matches the pattern, now or later. Polls then deliver their messages. */
    public Subscription subscribe(String pattern, SubscribeOptions options) {
        enter();
        try (Arena arguments = new Arena()) {
            final long result = Native.engineSubscribe(handle, arguments.text(pattern), options.toStruct(arguments));
            return new Subscription(this, Native.result(result));
        }
    }

    /**
     * Hands this node's replica the program's state after all messages before the position, whose publisher is ignored.
     * The call copies the state and does not wait for the disk, so a handler may make it.
     */
    public void saveSnapshot(TopicPosition position, byte[] state) {
        enter();
        try (Arena arguments = new Arena()) {
            final long at = TopicPosition.toStructs(List.of(position), arguments);
            Native.check(Native.engineSaveSnapshot(handle, at, Objects.requireNonNull(state)));
        }
    }

    /**
     * The same without the copy, during which the node's replicas commit nothing. Another thread reads the remaining
     * bytes of the direct buffer later, so never change or free them. The garbage collector frees the buffer.
     *
     * @throws IllegalArgumentException if the buffer is not direct
     */
    public void saveSnapshotWithoutCopy(TopicPosition position, ByteBuffer state) {
        enter();
        if (!state.isDirect()) {
            throw new IllegalArgumentException("the state must be a direct buffer; use ByteBuffer.allocateDirect");
        }
        try (Arena arguments = new Arena()) {
            final long at = TopicPosition.toStructs(List.of(position), arguments);
            Native.check(Native.engineSaveSnapshotWithoutCopy(handle, at, state.slice()));
        }
    }

    /** From now on, each saved snapshot of the topic gets {@code SNAPSHOT_STORED} or {@code SNAPSHOT_DISCARDED}. */
    public void reportSnapshots(String topic) {
        enter();
        try (Arena arguments = new Arena()) {
            Native.check(Native.engineReportSnapshots(handle, arguments.text(topic)));
        }
    }

    /**
     * Returns the newest undamaged snapshot of a replicated topic. Until this node's replica has caught up and has
     * that, the result is empty: poll, and call this again.
     */
    public Optional<Snapshot> loadSnapshot(String topic) {
        enter();
        try (Arena arguments = new Arena()) {
            final long name = arguments.text(topic);
            return Struct.list(it -> Native.engineLoadSnapshot(handle, name, it), it -> Snapshot.read(it, isSimulated))
                .stream().findAny();
        }
    }

    /** Applies the changes that need no restart, such as added peers and permissions. */
    public void reload(Config config) {
        reload(config, change -> { });
    }

    /** Like {@link #reload(Config)}, and then passes on each difference, including those that need a restart. */
    public void reload(Config config, Consumer<ConfigChange> onChange) {
        Objects.requireNonNull(onChange);
        enter();
        Struct.list(each -> config.use(it -> Native.check(Native.engineReload(handle, it, each))), ConfigChange::read)
            .forEach(onChange);
    }

    /** Returns the nodes that are configured or have been found, whether or not they answer. */
    public List<Member> members() {
        owner.check();
        return Struct.list(each -> Native.engineMembers(handle, each), Member::read);
    }

    /** Returns why the node may be unable to reach its peers. Any thread may call it, also after the stop. */
    public Health health() {
        synchronized (owner) {
            if (owner.isClosed()) {
                owner.check();
            }
            return Struct.list(each -> Native.engineHealth(handle, each), Health::read).get(0);
        }
    }

    /** Returns the current view. */
    public View view() {
        owner.check();
        return View.take(Native.result(Native.engineView(handle)));
    }

    /**
     * With {@code views = external}, sets the view to these peers and this node. {@link EventKind#VIEW_CHANGED} tells
     * when that is done.
     */
    public void installView(List<String> names) {
        enter();
        try (Arena arguments = new Arena()) {
            final long[] texts = names.stream().mapToLong(arguments::text).toArray();
            Native.check(Native.engineInstallView(handle, arguments.longs(texts), texts.length));
        }
    }

    /**
     * Asks every peer, and this node, for its topics that match the pattern, and discards earlier answers. Poll until
     * {@link #isTopicListComplete()} or your own time limit, and then call {@link #topicList()}.
     */
    public void requestTopicList(String pattern) {
        enter();
        try (Arena arguments = new Arena()) {
            Native.check(Native.engineRequestTopicList(handle, arguments.text(pattern)));
        }
    }

    /** Returns whether all nodes that are up have answered. Right after the start, no peer is up. */
    public boolean isTopicListComplete() {
        owner.check();
        return Native.engineIsTopicListComplete(handle) != 0;
    }

    /** Returns the answers so far to {@link #requestTopicList(String)}, sorted by name. */
    public List<ListedNode> topicList() {
        owner.check();
        return Struct.list(each -> Native.engineTopicList(handle, each), ListedNode::read);
    }

    /**
     * Returns how many messages a subscriber in {@link #topicList()} has missed in gaps, or 0 if it is not listed. The
     * arguments are the names of the {@link ListedNode}, of its topic and of that topic's subscriber.
     */
    public long missedBy(String node, String topic, String subscriber) {
        owner.check();
        final List<Long> counts = Struct.list(each -> Native.engineTopicList(handle, each),
            at -> ListedNode.readMissed(at, node, topic, subscriber));
        return counts.stream().mapToLong(Long::longValue).sum();
    }

    /** Ends a request, and calls its callback now. Returns false if it has ended already. The peer is not told. */
    public boolean cancelRequest(long id) {
        enter();
        return requests().cancel(id);
    }

    /** Returns the engine's counters by name. The call is expensive. */
    public Map<String, Long> counters() {
        enter();
        final long counters = Native.result(Native.engineCounters(handle));
        try {
            final Map<String, Long> found = new LinkedHashMap<>();
            for (long index = 0, name; (name = Native.countersName(counters, index)) != 0; ++index) {
                found.put(Memory.getText(name), Native.countersValue(counters, index));
            }
            return Collections.unmodifiableMap(found);
        } finally {
            Native.countersFree(counters);
        }
    }

    /** Describes the device in one line. */
    public String describe() {
        owner.check();
        return Memory.getText(Native.engineDescribe(handle));
    }

    Peer peerAt(long address) {
        Peer peer = peers.get(address);
        if (peer == null) {
            peer = new Peer(this, address);
            peers = peers.with(address, peer);
        }
        return peer;
    }

    String topicAt(long address) {
        String topic = topics.get(address);
        if (topic == null && address != 0) {
            topic = Memory.getText(address);
            topics = topics.with(address, topic);
        }
        return topic;
    }

    void forgetTopicAt(long address) {
        topics = topics.without(address);
    }

    Requests requests() {
        return dispatcher.requests();
    }

    /** An output struct whose field `size` is set. It is valid until the next call. */
    long scratch(int bytes) {
        Memory.putLong(scratch, bytes);
        return scratch;
    }

    /** Call it before anything that could move or free the memory of a claim. */
    void enter() {
        owner.check();
        endClaim();
    }

    private void enterOutsideHandler() {
        enter();
        if (dispatcher.isInHandler()) {
            throw new BowlineException(Status.WRONG_STATE,
                "a handler cannot poll, wait for, detach, stop or close its engine: do that after the poll");
        }
    }

    private void enterLoop() {
        enterOutsideHandler();
        if (closer.isDue()) {
            free("a shutdown hook has closed the engine: to stop it yourself, end your loop at stopRequested()");
            owner.check();
        }
    }

    void setClaim(Claim open) {
        claim = open;
    }

    void endClaim() {
        if (claim != null) {
            claim.close();
        }
    }
}
