package bowline;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/**
 * A running node. It belongs to the thread that has started it, which must be a platform thread. Other threads may
 * call {@link #wake()}, {@link #requestStop()} and {@link #attach()}, and send through a {@link Sender}.
 */
public final class Engine implements AutoCloseable {
    private static final int POLL_LIMIT = 256;
    private static final int SCRATCH_BYTES = 128;

    final Owner owner = new Owner(Owner.platformThread());
    private final Arena arena = new Arena();
    private final long scratch = arena.allocate(SCRATCH_BYTES);
    private final long handle;
    private final Dispatcher dispatcher;
    private Table<Peer> peers = new Table<>();
    private Table<String> topics = new Table<>();  // by the address of the name
    private Claim claim;  // the open one, or null
    private long waker;  // opened when it is first needed, and guarded by `owner`

    private Engine(Config config) {
        final long items;
        try {
            items = arena.allocate(Dispatcher.ITEMS_BYTES);
            handle = config.use(settings -> Native.result(Native.engineStart(settings)));
        } catch (RuntimeException error) {
            arena.close();
            throw error;
        }
        dispatcher = new Dispatcher(this, handle, items);
    }

    /** Starts a node. A process can run one engine on DPDK, and any number on {@code host} and {@code udp}. */
    public static Engine start(Config config) {
        return new Engine(config);
    }

    /** Polls for up to 256 messages and events: see {@link #poll(Handler, int)}. */
    public int poll(Handler handler) {
        return poll(handler, POLL_LIMIT);
    }

    /**
     * Runs the engine once, and passes up to {@code limit} messages and events to the handler, in order. Returns their
     * number. If the handler throws, its item counts as handled, and the next poll continues with the following one.
     */
    public int poll(Handler handler, int limit) {
        Objects.requireNonNull(handler);
        enterOutsideHandler();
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
     * Sleeps until a poll has work, and returns true, or until a signal arrives. {@link Thread#interrupt()} does not
     * end the wait, but {@link #wake()} does.
     */
    public boolean await() {
        return await(Times.FOR_EVER);
    }

    /** Like {@link #await()}, but returns false after the timeout. */
    public boolean await(Duration timeout) {
        return await(Times.nanos(timeout));
    }

    private boolean await(long nanos) {
        enterOutsideHandler();
        return Native.result(Native.engineWait(handle, nanos)) != 0;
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
     * Returns whether {@link #requestStop()} or {@code bowline ctl stop} has asked the program to stop. The engine
     * rejects that command until the program has called this method once.
     */
    public boolean stopRequested() {
        owner.check();
        return Native.engineStopRequested(handle) != 0;
    }

    /** Stops with a linger time of one second: see {@link #stop(Handler, Duration)}. */
    public void stop(Handler handler) {
        stop(handler, Duration.ofSeconds(1));
    }

    /**
     * Waits up to {@code linger} for the peers to handle this node's messages, and ends the node. The handler gets
     * every message that the node has acknowledged, and the last reports. If it throws, it still gets all the others,
     * and this call then throws the first exception. A second stop does nothing. You must still close the engine.
     */
    public void stop(Handler handler, Duration linger) {
        Objects.requireNonNull(handler);
        enterOutsideHandler();
        dispatcher.stop(handler, Times.nanos(linger));
    }

    /**
     * Frees the engine. If it is still running, it stops without a handler, and the peers report the messages that it
     * has not read. Another thread may close an engine that has no owner. A second close does nothing.
     */
    @Override
    public void close() {
        synchronized (owner) {
            if (owner.isClosed()) {
                return;
            }
            owner.attach(handle);
            enterOutsideHandler();
            Native.check(Native.engineDestroy(handle));
            owner.close();
            Native.wakerClose(waker);
            arena.close();
        }
    }

    /** Gives up the engine for another thread to attach. An inline engine does not run in the meantime. */
    public void detach() {
        enterOutsideHandler();
        owner.detach(handle);
    }

    /** Makes this thread the owner of an engine that was detached, or whose owner has ended. */
    public void attach() {
        owner.attach(handle);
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
     * Returns the newest undamaged snapshot of a replicated topic. Until this node's replica has caught up and has
     * that, the result is empty: poll, and call this again.
     */
    public Optional<Snapshot> loadSnapshot(String topic) {
        enter();
        try (Arena arguments = new Arena()) {
            final long name = arguments.text(topic);
            final List<Snapshot> one = Struct.list(it -> Native.engineLoadSnapshot(handle, name, it), Snapshot::read);
            return one.stream().findAny();
        }
    }

    /** Applies the changes that need no restart, such as added peers and permissions. */
    public void reload(Config config) {
        enter();
        config.use(settings -> Native.check(Native.engineReload(handle, settings)));
    }

    /** Returns the nodes that are configured or have been found, whether or not they answer. */
    public List<Member> members() {
        owner.check();
        return Struct.list(each -> Native.engineMembers(handle, each), Member::read);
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

    void setClaim(Claim open) {
        claim = open;
    }

    void endClaim() {
        if (claim != null) {
            claim.close();
        }
    }
}
