import java.nio.ByteBuffer;

import bowline.Config;
import bowline.Engine;
import bowline.Handler;
import bowline.Peer;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Bowline's Java library: unicast on `host`, with the default settings, as in bench/peers/bowline.cpp. */
final class BowlineLink implements Link {
    private final Engine engine;
    private final Peer peer;
    private final Handler handler;
    private final boolean sendsNow;
    private boolean isPolling;

    /** It need not wait for the other end, because messages do. With `sendsNow`, each is transmitted at once. */
    BowlineLink(boolean serves, String folder, boolean sendsNow, Receiver receiver) {
        this.sendsNow = sendsNow;
        engine = Engine.start(new Config().set("name", serves ? "b" : "a").set("device", "host:" + folder));
        peer = engine.peer(serves ? "a" : "b");
        final UnsafeBuffer view = new UnsafeBuffer(0, 0); // reads a message in place, as SBE's codecs do
        handler = message -> {
            view.wrap(message.address(), message.length());
            receiver.onMessage(view, 0, view.capacity());
        };
    }

    @Override
    public boolean send(DirectBuffer buffer, int offset, int length) {
        final ByteBuffer bytes = buffer.byteBuffer().limit(offset + length).position(offset);
        final long result = sendsNow ? peer.sendNow(bytes) : peer.send(bytes);
        if (result == Peer.EXCLUDED) {
            throw new IllegalStateException("the other end is gone");
        }
        return result > 0;
    }

    /** Only a poll makes room for more messages, and a handler must not poll. */
    @Override
    public void progress() {
        if (isPolling) {
            throw new IllegalStateException("the other end does not read its replies");
        }
        poll();
    }

    @Override
    public void poll() {
        isPolling = true;
        engine.poll(handler);
        isPolling = false;
    }

    @Override
    public String setting() {
        return "unicast through the Java library, with " + (sendsNow ? "sendNow" : "send") + ", default settings";
    }

    /** Does nothing, since another thread may still poll. The node's files are in the benchmark's folder. */
    @Override
    public void close() {
    }
}
