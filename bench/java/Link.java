import org.agrona.DirectBuffer;

/** One end of a product's reliable, ordered connection. It accepts messages once it is constructed. */
interface Link extends AutoCloseable {
    /** Gets each message that arrives, either inside poll() or on one thread of the product's. It may send. */
    interface Receiver {
        void onMessage(DirectBuffer buffer, int offset, int length);
    }

    /** Accepts the whole message, or none of it. After a refusal, call progress() and try again. */
    boolean send(DirectBuffer buffer, int offset, int length);

    /** Transmits what was accepted, and does the product's housekeeping. It may deliver, too. */
    void progress();

    /** Does what progress() does, and lets the product deliver what has arrived. */
    void poll();

    /** The product's version and settings, for the report. */
    String setting();

    @Override
    void close();
}
