package bowline;

/** Gets the messages and events of a poll, in order. It may send, but may not poll, wait, stop or close the engine. */
@FunctionalInterface
public interface Handler {
    /** Called for each message. */
    void onMessage(Message message);

    /** Called for each event. By default, events are discarded, and only the diagnostic log names losses. */
    default void onEvent(Event event) {
        Dispatcher.DISCARDED.set(event);
    }
}
