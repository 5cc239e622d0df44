package bowline;

/** Hands the items of a native poll or stop to a handler. The JNI layer calls it with the address of each. */
final class Dispatcher {
    private static final EventKind[] KINDS = EventKind.values();
    private static final Event.Down[] DOWNS = Event.Down.values();

    private final Engine engine;
    private final Message message;
    private Handler handler;  // that of the latest poll
    private boolean isInHandler;
    private boolean isBroken;

    Dispatcher(Engine engine) {
        this.engine = engine;
        message = new Message(engine);
    }

    Dispatcher with(Handler next) {
        if (handler != next) {  // storing a reference costs more than comparing it
            handler = next;
        }
        return this;
    }

    boolean isInHandler() {
        return isInHandler;
    }

    void breakPoll() {
        isBroken = true;
    }

    /** Returns whether the poll goes on. */
    boolean onMessage(long address) {
        try {
            begin();
            message.moveTo(address);
            handler.onMessage(message);
            return !isBroken;
        } finally {
            message.invalidate();
            end();
        }
    }

    /** Returns whether the poll goes on. */
    boolean onEvent(long address) {
        try {
            begin();
            final Struct in = Struct.sized(address);
            final Peer peer = engine.peerAt(in.nextLong());
            final long first = in.nextLong();
            final long last = in.nextLong();
            handler.onEvent(new Event(Struct.constant(KINDS, in.nextInt()), peer,
                engine.topicAt(Native.eventTopic(address)), first, last, in.nextFlag(),
                Struct.constant(DOWNS, in.nextInt())));
            return !isBroken;
        } finally {
            end();
        }
    }

    private void begin() {
        isInHandler = true;
        isBroken = false;
    }

    private void end() {
        isInHandler = false;
        engine.endClaim();
    }
}
