package bowline;

import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.spi.AbstractInterruptibleChannel;

/** Lets an interrupt end the wait for an engine. The JDK tells a channel of an interrupt by closing it. */
final class Waiter extends AbstractInterruptibleChannel {
    private final Engine engine;

    Waiter(Engine engine) {
        this.engine = engine;
    }

    /** Use a new waiter once this one is closed. */
    boolean await(long handle, long nanos) {
        if (nanos == 0 || Thread.currentThread().isInterrupted()) {
            return Native.result(Native.engineWait(handle, 0)) != 0;
        }
        try {
            begin();
            try {
                return Native.result(Native.engineWait(handle, nanos)) != 0;
            } finally {
                end(true);
            }
        } catch (AsynchronousCloseException interrupted) {
            return true;
        }
    }

    @Override
    protected void implCloseChannel() {
        engine.wake();
    }
}
