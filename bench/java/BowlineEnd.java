import java.nio.ByteBuffer;

import bowline.Config;
import bowline.Engine;
import bowline.Handler;
import bowline.Peer;

/** Does what bench/rust/round_trip.cpp does, with the same settings. With `sendsNow`, it uses sendNow(). */
final class BowlineEnd implements RoundTrip.End {
    private final Engine engine;
    private final Peer peer;
    private final ByteBuffer payload = ByteBuffer.allocateDirect(RoundTrip.MESSAGE_BYTES);
    private final Handler onAnswer;
    private final Handler onQuestion;
    private final boolean sendsNow;
    private boolean isAnswered;

    BowlineEnd(boolean echoes, String device, boolean sendsNow) {
        this.sendsNow = sendsNow;
        engine = Engine.start(new Config().set("name", echoes ? "echo" : "ping").set("device", device)
            .set("control_socket", "none").set("log_level", "error"));
        peer = engine.peer(echoes ? "ping" : "echo");
        onAnswer = message -> isAnswered = message.getByte(0) == payload.get(0);
        onQuestion = message -> check(sendsNow ? peer.sendNow(message) : peer.send(message));
    }

    private static void check(long result) {
        if (result < 0) {
            throw new IllegalStateException("a message was rejected");
        }
    }

    @Override
    public void ping(byte mark) {
        payload.put(0, mark);
        check(sendsNow ? peer.sendNow(payload) : peer.send(payload));
        for (isAnswered = false; !isAnswered;) {
            engine.poll(onAnswer);
        }
    }

    @Override
    public void echo() {
        engine.poll(onQuestion);
    }
}
