package bowline;

/** How a request has ended, and the body of its reply, if any. It is valid until its callback returns. */
public final class Reply extends Payload {
    /** The ways in which a request ends. */
    public enum Outcome {
        /** The reply has arrived. */
        ANSWERED,
        /** The timeout has passed. */
        TIMED_OUT,
        /** {@link Engine#cancelRequest(long)} was called, or the engine has stopped. */
        CANCELLED,
        /** The peer has stopped, restarted or left, or the request's delivery is uncertain. */
        PEER_DOWN,
        /** The request was reported as undelivered. */
        UNDELIVERED,
        /** An outcome that is newer than this jar. */
        UNKNOWN
    }

    private static final Outcome[] OUTCOMES = Outcome.values();

    private long id;
    private Outcome outcome;
    private boolean uncertain;

    Reply(Owner owner) {
        super(owner);
    }

    void set(long requestId, int outcomeCode, boolean isUncertain) {
        id = requestId;
        outcome = Struct.constant(OUTCOMES, outcomeCode);
        uncertain = isUncertain && outcome != Outcome.ANSWERED;
    }

    @Override
    String lifetime() {
        return "a reply is valid only inside its callback: copy what you need there, for example with toByteArray()";
    }

    /** Returns the id that sending the request has returned. */
    public long id() {
        check();
        return id;
    }

    /** Returns how the request has ended. */
    public Outcome outcome() {
        check();
        return outcome;
    }

    /** Returns whether the peer may act, or have acted, on an unanswered request. If not, it never will. */
    public boolean uncertain() {
        check();
        return uncertain;
    }
}
