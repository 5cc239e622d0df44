import static java.nio.charset.StandardCharsets.UTF_8;

import bowline.*;
import java.time.Duration;

public final class Quote {
    private Quote() {}

    public static void main(String[] words) {
        try (Engine engine = Engine.start(new Config().set("name", words[0]).set("device", "host"))) {
            if (words[0].equals("client")) {
                long id = engine.peer("server").request("ACME".getBytes(UTF_8), Duration.ofSeconds(30), reply -> {
                    System.out.println(reply.outcome() == Reply.Outcome.ANSWERED ? reply.text() : reply.outcome());
                    engine.requestStop();
                });
                if (id < 0) throw new IllegalStateException("the server has left");
            }
            while (!engine.stopRequested()) {
                engine.await();
                engine.poll(Quote::serve);
            }
        }
    }

    private static void serve(Message message) {
        Request request = message.request();  // null for an ordinary message
        if (request != null) request.peer().answer(request.id(), (request.text() + " costs 101").getBytes(UTF_8));
    }
}
