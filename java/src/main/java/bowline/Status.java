package bowline;

/** Why a call has failed. */
public enum Status {
    /** The queue or window is full: poll, and try again. */
    BACK_PRESSURED(1),
    /** The peer is not in the view. */
    EXCLUDED(2),
    /** The engine is stopping or has stopped, or the object is closed. */
    CLOSED(3),
    /** The message or claim is too large. */
    TOO_LARGE(4),
    /** The object belongs to another thread. */
    WRONG_THREAD(5),
    /** A file, setting, option or name is wrong. */
    CONFIGURATION(6),
    /** Privileges, memory or a device are missing. */
    SYSTEM(7),
    /** An invalid call that no other status covers. */
    MISUSE(8),
    /** An argument is invalid. */
    INVALID_ARGUMENT(9),
    /** The call is not allowed now: for example inside a handler, or on a message whose handler has returned. */
    WRONG_STATE(10),
    /** The library could not allocate memory. */
    NO_MEMORY(12),
    /** The message key is new, and the topic already has as many as it can take. */
    TOO_MANY_KEYS(16),
    /** The topic's journal has failed, and the topic may not continue without it. */
    JOURNAL_FAILED(17),
    /** Any other failure. */
    INTERNAL(13);

    private static final Status[] ALL = values();

    private final int code;

    Status(int code) {
        this.code = code;
    }

    static Status of(long code) {
        for (final Status status : ALL) {
            if (status.code == code) {
                return status;
            }
        }
        return INTERNAL;
    }

    /** Returns the library's name for this status, such as "back-pressured". */
    public String text() {
        return Memory.getText(Native.statusText(code));
    }
}
