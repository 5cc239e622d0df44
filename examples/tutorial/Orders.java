import static java.nio.charset.StandardCharsets.UTF_8;

import bowline.*;
import java.io.*;
import java.util.*;

public final class Orders implements Handler {
    private final Deque<String> waiting = new ArrayDeque<>();
    private final TreeMap<Long, String> accepted = new TreeMap<>();  // by message number

    private Orders() {
        new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().forEach(waiting::add);
    }

    public static void main(String[] words) {
        Orders orders = words[0].equals("desk") ? new Orders() : null;  // an engine must not wait for input
        try (Engine engine = Engine.start(new Config().set("name", words[0]).set("device", "host"))) {
            if (orders != null) orders.desk(engine, engine.peer("exchange"));
            else exchange(engine);
        }
    }

    private static void exchange(Engine engine) {
        Handler book = order -> System.out.println(order.text());
        while (!engine.stopRequested()) {
            engine.await();
            engine.poll(book);
        }
        engine.stop(book);
    }

    private void desk(Engine engine, Peer exchange) {
        while (!waiting.isEmpty() || !accepted.isEmpty()) {
            for (long number; !waiting.isEmpty() && (number = exchange.send(waiting.peek().getBytes(UTF_8))) > 0;) {
                accepted.put(number, waiting.remove());
            }
            engine.await();
            engine.poll(this);
            accepted.headMap(exchange.handled(), true).clear();
        }
    }

    @Override
    public void onMessage(Message message) {}

    @Override
    public void onEvent(Event event) {
        if (event.kind() != EventKind.UNDELIVERED) return;
        for (long number = event.last(); number >= event.first(); --number) {
            String order = accepted.remove(number);
            if (event.uncertain()) System.out.println("in doubt: " + order);
            else waiting.addFirst(order);
        }
    }
}
