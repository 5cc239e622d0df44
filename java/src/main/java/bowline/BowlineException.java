package bowline;

/** A call has failed. The message says what is wrong, where, and what to do. */
public final class BowlineException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The kind of failure. */
    private final Status status;

    BowlineException(Status status, String message) {
        super(message);
        this.status = status;
    }

    /** Returns the kind of failure. */
    public Status status() {
        return status;
    }
}
