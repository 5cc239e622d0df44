import bowline.*;
import java.nio.*;
import java.nio.file.Path;
import java.util.*;

public final class Ledger implements Handler {
    private final Engine engine;
    private final Publisher reports;
    private final ByteBuffer report = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
    private Subscription orders;  // null while the report waits for room
    private String gateway;       // for whom that report is, or null
    private String publisher;     // these three are the position after the last order
    private long epoch, next;
    private long total;           // the service's state

    private Ledger(Engine engine) {
        this.engine = engine;
        reports = engine.publish("reports", new PublishOptions().submit(true).service("ledger"));
    }

    public static void main(String[] words) {
        Config config = new Config(Path.of("flow.toml")).set("name", words[0]).set("journal", words[0] + ".journal");
        try (Engine engine = Engine.start(config)) {
            Runtime.getRuntime().addShutdownHook(new Thread(engine::close));
            new Ledger(engine).run();
        }
    }

    private void run() {
        while (!engine.stopRequested()) {
            if (next == 0) engine.loadSnapshot("orders").ifPresent(this::restore);  // once the replica has caught up
            if (next != 0 && orders == null && finishOrder()) {
                orders = engine.subscribe("orders", new SubscribeOptions().positions(List.of(position())));
            }
            engine.await();
            engine.poll(this);
        }
        engine.stop(order -> {});  // the next start reads these orders again
    }

    private void restore(Snapshot snapshot) {
        total = snapshot.state().length == 0 ? 0 : ByteBuffer.wrap(snapshot.state()).getLong();
        publisher = snapshot.position().publisher();
        epoch = snapshot.position().epoch();
        next = snapshot.position().next();
        System.out.println("continuing with order " + next);
    }

    private TopicPosition position() {
        return new TopicPosition(publisher, "orders", epoch, next);
    }

    @Override
    public void onMessage(Message order) {
        if (!"orders".equals(order.topic())) return;
        total += order.length() == 8 ? order.getLong(0) : 0;
        epoch = order.epoch();
        next = order.number() + 1;
        gateway = order.submitter();
        report.putLong(0, order.submissionNumber()).putLong(8, total);
        reports.setCause(order.number());
        if (!finishOrder()) {
            orders.close();  // unread orders would hold up the commits that make room
            orders = null;
            engine.breakPoll();
        }
    }

    private boolean finishOrder() {
        if (gateway == null) return true;
        if (reports.sendKeyed(Bowline.symbolKey(gateway), report) < 0) return false;
        gateway = null;
        if (next % 1000 == 0) engine.saveSnapshot(position(), ByteBuffer.allocate(8).putLong(total).array());
        return true;
    }

    @Override
    public void onEvent(Event event) {
        switch (event.kind()) {
            case TOPIC_GAP, TOPIC_REWOUND -> throw new IllegalStateException("start this instance again: " + event);
            case RESULTS_MISSING, RESULTS_DIFFER -> System.err.println(event);
            default -> {}
        }
    }
}
