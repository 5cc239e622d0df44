import org.agrona.concurrent.UnsafeBuffer;

import bowline.Claim;
import bowline.Config;
import bowline.Engine;
import bowline.Event;
import bowline.EventKind;
import bowline.Handler;
import bowline.Message;
import bowline.Peer;
import orders.MessageHeaderEncoder;
import orders.OrderEncoder;
import orders.Side;

/** Encodes three orders with SBE, straight into the memory in which they travel. reader.cpp prints them. */
public final class Writer {
    private static final int ORDER_BYTES = MessageHeaderEncoder.ENCODED_LENGTH + OrderEncoder.BLOCK_LENGTH;
    private static final Handler CHECK = new Handler() {
        @Override
        public void onMessage(Message message) {
        }

        @Override
        public void onEvent(Event event) {
            if (event.kind() == EventKind.UNDELIVERED) {  // handled() also passes the orders that are reported
                throw new IllegalStateException("the reader may lack orders: " + event);
            }
        }
    };

    private Writer() {
    }

    public static void main(String[] words) {
        final UnsafeBuffer buffer = new UnsafeBuffer();
        final MessageHeaderEncoder header = new MessageHeaderEncoder();
        final OrderEncoder order = new OrderEncoder();
        try (Engine engine = Engine.start(new Config().set("name", "writer").set("device", "host"))) {
            final Peer reader = engine.peer("reader");
            for (long id = 1; id <= 3; ++id) {
                try (Claim claim = awaitClaim(engine, reader)) {
                    buffer.wrap(claim.address(), claim.length());  // use it only until the commit
                    order.wrapAndApplyHeader(buffer, 0, header)
                        .id(id).priceInCents(10_100 + 25 * id).symbol("ACME").side(id == 2 ? Side.SELL : Side.BUY);
                    claim.commit();
                }
            }
            while (reader.handled() < 3) {
                engine.await();
                engine.poll(CHECK);
            }
        }
    }

    private static Claim awaitClaim(Engine engine, Peer peer) {
        Claim claim;
        while ((claim = peer.tryClaim(ORDER_BYTES)) == null) {
            engine.await();
            engine.poll(CHECK);
        }
        return claim;
    }
}
