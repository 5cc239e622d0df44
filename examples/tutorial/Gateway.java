import bowline.*;
import java.nio.file.Path;
import java.time.Duration;
import java.util.*;

public final class Gateway implements Handler {
    private final NavigableSet<Long> open = new TreeSet<>();  // the numbers of the orders without an outcome
    private boolean readsReports;

    private Gateway() {}

    public static void main(String[] words) {
        try (Engine engine = Engine.start(new Config(Path.of("flow.toml")).set("name", words[0]))) {
            Runtime.getRuntime().addShutdownHook(new Thread(engine::close));
            new Gateway().run(engine, words[0], Long.parseLong(words[1]));
        }
    }

    private void run(Engine engine, String name, long count) {
        PublishOptions options = new PublishOptions().submit(true).expireAfter(Duration.ofSeconds(30));
        Publisher orders = engine.publish("orders", options);
        engine.subscribe("reports", new SubscribeOptions().keys(Bowline.symbolKey(name)));
        for (long sent = 0; (sent < count || !open.isEmpty()) && !engine.stopRequested();) {
            engine.await();
            engine.poll(this);
            for (; readsReports && sent < count && open.size() < 1000; ++sent) {
                Claim order = orders.tryClaim(8);
                if (order == null) break;  // no leader yet, or no room
                open.add(order.putLong(0, 100).commit());  // the quantity
            }
        }
        engine.stop(this);
        open.forEach(number -> System.out.println("order " + number + ": in doubt"));
    }

    @Override
    public void onMessage(Message report) {
        if ("reports".equals(report.topic()) && open.remove(report.getLong(0))) {
            System.out.println("order " + report.getLong(0) + ": total " + report.getLong(8));
        }
    }

    @Override
    public void onEvent(Event event) {
        switch (event.kind()) {
            case TOPIC_STARTED -> readsReports = true;  // from here on, no report is missed
            case SUBMISSIONS_DROPPED -> end(event, "expired");
            case SUBMISSIONS_UNCERTAIN -> end(event, "in doubt");
            case TOPIC_GAP, TOPIC_REWOUND -> throw new IllegalStateException("reports are lost: " + event);
            default -> {}
        }
    }

    private void end(Event event, String outcome) {
        Set<Long> ended = open.subSet(event.first(), true, event.last(), true);
        ended.forEach(number -> System.out.println("order " + number + ": " + outcome));
        ended.clear();
    }
}
