import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A program for `bowline bench --compare`, which does for a Java product what bench/peers/peer.hpp does. Unlike that,
 * it first warms up both JVMs with the traffic that it is going to measure, also before a cold start. If it
 * takes turns, it warms up only once.
 * Usage: PeerProgram PRODUCT serve|ping|flood OPTIONS
 *        PeerProgram PRODUCT options
 * PRODUCT is aeron, jgroups, bowline or bowline-now.
 */
public final class PeerProgram implements Link.Receiver {
    private static final CompilationMXBean COMPILER = ManagementFactory.getCompilationMXBean();
    private static final long WARM_UP_NS_MAX = Long.getLong("warmUpMsMax", 20_000) * 1_000_000;
    private static final long STEADY_NS = 200_000_000;
    private static final long STEADY_MESSAGES = 5000;
    private static final long STEADY_COMPILER_MS_MAX = 20;
    private static final long PASS_NS = 20_000_000;  // of the warm-up: short, so that whole methods are compiled
    private static final long LEAD_NS = 1_000_000;
    private static final long SETTLE_NS = 300_000;  // as in tools/traffic/turns.hpp
    private static final long PATIENCE_NS = 30_000_000_000L;
    private static final int SAMPLES_MAX = 4_000_000;
    private static final int SENDS_PER_POLL = 32;

    private final PeerOptions options;
    private final int size;
    private final int sizeMin;
    private final UnsafeBuffer message;
    private volatile Link link;
    private boolean isWarm;

    // These two hand the client's other fields to the thread that receives, and back.
    private final AtomicLong asked = new AtomicLong();
    private final AtomicLong answered = new AtomicLong();
    private final int[] samples;
    private int sampleCount;
    private long firstNumber;  // message n is due at firstDue + (n - firstNumber) * interval
    private long firstDue;
    private long interval;

    // The server's counts of a flood.
    private final long[] arrived;  // at each subscriber
    private int finishedSubscribers;
    private long floodBegan;

    // What the client has got in the latest report.
    private long serverCompilerMs;
    private long floodMessages;
    private long floodNs;

    // The client's sums over the floods of a sample.
    private long sentInAll;
    private long arrivedInAll;
    private long floodNsInAll;

    private PeerProgram(PeerOptions options) {
        this.options = options;
        size = options.size();
        sizeMin = options.sizeMin();
        arrived = new long[options.subscribers()];
        message = new UnsafeBuffer(ByteBuffer.allocateDirect(size));
        samples = new int[options.serves() || options.floods() ? 0 : SAMPLES_MAX + 1];
    }

    public static void main(String[] words) throws Exception {
        if (words.length == 2 && words[1].equals("options")) {
            final String more = words[0].equals("aeron") ? ",\"--subscribers\"" : "";
            System.out.println("{\"options\":[\"--size-min\"" + more + "]}");
            return;
        }
        try {
            final PeerOptions options = new PeerOptions(Arrays.stream(words).skip(1).toList());
            new PeerProgram(options).run(words[0]);
            System.exit(0);
        } catch (IllegalArgumentException | IllegalStateException error) {
            System.err.println(error.getMessage());
            System.exit(error instanceof IllegalArgumentException ? 2 : 1);
        }
    }

    private Link connect(String product) throws Exception {
        if (product.equals("jgroups")) {
            return new JGroupsLink(options, this);
        }
        if (product.startsWith("bowline")) {
            return new BowlineLink(options.serves(), options.text("--folder"), product.endsWith("-now"), this);
        }
        final String folder = "/dev/shm/aeron-" + new File(options.text("--folder")).getName();
        final List<Link.Receiver> receivers = new ArrayList<>(List.of(this));
        while (options.serves() && receivers.size() < options.subscribers()) {
            final int subscriber = receivers.size();
            receivers.add((buffer, offset, length) -> countAs(subscriber, buffer, offset, length));
        }
        if (options.text("--provider").equals("host")) {
            return new AeronLink(options.serves(), new File(folder), List.of(), List.of(), size, receivers);
        }
        return new AeronLink(options.serves(), new File(folder + (options.serves() ? "-b" : "-a")),
            options.endpoints("--own-address", "--own-port", receivers.size()),
            options.endpoints("--address", "--port", options.serves() ? 1 : options.subscribers()), size, receivers);
    }

    private void run(String product) throws Exception {
        final Link connected = connect(product);
        link = connected;
        Runtime.getRuntime().addShutdownHook(new Thread(connected::close));
        if (options.serves()) {
            if (options.has("--cold-start")) {
                Files.write(Path.of(options.text("--cold-start")), new byte[0]);
            }
            while (true) {
                pollMany(connected);
            }
        }
        if (options.has("--cold-start")) {
            startCold();
        } else if (System.getenv("BOWLINE_BENCH_TURNS") != null) {
            takeTurns();
        } else {
            measureOnce(ns -> {
                forget();
                return turn(0, ns);
            }, 50);
        }
    }

    private void print(String more) {
        System.out.println("{" + (options.floods() ? rate() : roundTrips()) + more + ",\"size\":" + size
            + ",\"warmed_up\":true,\"setting\":\"" + link.setting() + "; JDK " + Runtime.version().feature()
            + ", after a warm-up that " + (isWarm ? "lasted until both compilers were idle" : "was cut short") + "\"}");
    }

    private static void pollMany(Link link) {
        for (int i = 0; i < 1000; ++i) {
            link.poll();
        }
    }

    @Override
    public void onMessage(DirectBuffer buffer, int offset, int length) {
        final int kind = Messages.kindOf(buffer, offset, length);
        if (kind == Messages.NONE) {
            return;
        }
        final long number = buffer.getLong(offset + Messages.NUMBER_AT);
        if (kind == Messages.REPORT) {
            floodMessages = buffer.getLong(offset + Messages.FILL_AT);
            floodNs = buffer.getLong(offset + Messages.FILL_AT + Long.BYTES);
            serverCompilerMs = buffer.getLong(offset + Messages.FILL_AT + 2 * Long.BYTES);
            answered.setRelease(number);
        } else if (kind == Messages.FLOOD || kind == Messages.FINISH) {
            countAs(0, buffer, offset, length);
        } else if (!Messages.isIntact(buffer, offset, length, number)) {
            return;
        } else if (kind == Messages.PING) {
            Messages.write(message, size, Messages.PONG, number);
            send(size);
        } else if (kind == Messages.PONG && number <= asked.getAcquire()) {
            final long due = firstDue + (number - firstNumber) * interval;
            samples[sampleCount] = (int) Math.min(System.nanoTime() - due, Integer.MAX_VALUE);
            sampleCount = Math.min(sampleCount + 1, SAMPLES_MAX);
            answered.setRelease(number);
        }
    }

    /** Counts a flood. Once all subscribers have had its end, it reports the count of the one that got the fewest. */
    private void countAs(int subscriber, DirectBuffer buffer, int offset, int length) {
        final int kind = Messages.kindOf(buffer, offset, length);
        if (kind == Messages.NONE) {
            return;
        }
        final long number = buffer.getLong(offset + Messages.NUMBER_AT);
        if (!Messages.isIntact(buffer, offset, length, number)) {
            return;
        }
        if (kind == Messages.FLOOD && length == sizeOf(number)) {
            floodBegan = floodBegan == 0 ? System.nanoTime() : floodBegan;
            ++arrived[subscriber];
        } else if (kind == Messages.FINISH && ++finishedSubscribers == arrived.length) {
            long fewest = Long.MAX_VALUE;
            for (final long count : arrived) {
                fewest = Math.min(fewest, count);
            }
            Messages.write(message, size, Messages.REPORT, number);
            message.putLong(Messages.FILL_AT, fewest);
            message.putLong(Messages.FILL_AT + Long.BYTES, System.nanoTime() - floodBegan);
            message.putLong(Messages.FILL_AT + 2 * Long.BYTES, COMPILER.getTotalCompilationTime());
            Arrays.fill(arrived, 0);
            finishedSubscribers = 0;
            floodBegan = 0;
            send(size);
        }
    }

    private int sizeOf(long number) {
        return sizeMin == size ? size : Messages.mixedSize(number, sizeMin, size);
    }

    private void send(int length) {
        while (link == null) {  // a thread of the product's may deliver before its constructor has returned
            Thread.yield();
        }
        while (!link.send(message, 0, length)) {
            link.progress();
        }
    }

    private void ask(int kind) {
        final long number = asked.getPlain() + 1;
        Messages.write(message, size, kind, number);
        asked.setRelease(number);
        send(size);
    }

    private void awaitAnswers(long since) {
        for (int polls = 1; answered.getAcquire() != asked.getPlain(); ++polls) {
            link.poll();
            if (polls % 1024 == 0 && System.nanoTime() - since > PATIENCE_NS) {
                throw new IllegalStateException("the other end does not answer: does it run, with the same options?");
            }
        }
    }

    /** One round trip at a time, and at least one. Returns how many. */
    private long pingBackToBack(long ns) {
        final int before = sampleCount;
        interval = 0;
        final long end = System.nanoTime() + ns;
        do {
            firstDue = System.nanoTime();
            ask(Messages.PING);
            awaitAnswers(firstDue);
        } while (firstDue < end);
        return sampleCount - before;
    }

    /** Each message is sent when it is due, whether or not the earlier ones have been answered. Returns how many. */
    private long pingAtRate(long ns, int rate) {
        sampleCount = 0;
        interval = Math.max(1, 1_000_000_000L / rate);
        firstNumber = asked.getPlain() + 1;
        firstDue = System.nanoTime();
        final long count = Math.max(1, Math.min(ns / interval, SAMPLES_MAX));
        for (long sent = 0; sent < count;) {
            sent = sendDue(sent, count);
        }
        awaitAnswers(System.nanoTime());
        return count;
    }

    private long sendDue(long sent, long count) {
        final long now = System.nanoTime();
        long next = sent;
        for (; next < count && next - sent < SENDS_PER_POLL && firstDue + next * interval <= now; ++next) {
            ask(Messages.PING);
        }
        link.poll();
        return next;
    }

    /** Returns how many messages were sent. */
    private long flood(long ns, int burst) {
        final long end = System.nanoTime() + ns;
        long sent = 0;
        do {
            sent = sendBurst(sent, burst);
        } while (System.nanoTime() < end);
        return sent;
    }

    private long sendBurst(long sent, int burst) {
        for (int i = 1; i <= burst; ++i) {
            Messages.write(message, size, Messages.FLOOD, sent + i);
            send(sizeOf(sent + i));
        }
        link.progress();
        return sent + burst;
    }

    /** Ends a flood, and gets the server's counts. Returns how long both JVMs have compiled so far, in ms. */
    private long getReport() {
        ask(Messages.FINISH);
        awaitAnswers(System.nanoTime());
        return serverCompilerMs + COMPILER.getTotalCompilationTime();
    }

    /** Adds `ns` of traffic to the figures, after `leadNs` that do not count. Returns the number of its messages. */
    private long turn(long leadNs, long ns) {
        final long messages;
        if (options.floods()) {
            final int burst = options.number("--burst");
            flood(leadNs, burst);
            getReport();
            messages = flood(ns, burst);
            getReport();
            sentInAll += messages;
            arrivedInAll += floodMessages;
            floodNsInAll += floodNs;
        } else {
            final int before = sampleCount;
            pingBackToBack(leadNs);
            sampleCount = before;
            messages = pingBackToBack(ns);
        }
        for (final long end = System.nanoTime() + SETTLE_NS; System.nanoTime() < end;) {
            link.poll();
        }
        return messages;
    }

    private void forget() {
        sampleCount = 0;
        sentInAll = 0;
        arrivedInAll = 0;
        floodNsInAll = 0;
    }

    /**
     * `pass` runs for the ns that it is given, and returns its number of messages. Short passes are repeated until the
     * compilers have had next to nothing to do for a while. Returns false if that takes too long.
     */
    private boolean warmUp(LongUnaryOperator pass) {
        final long began = System.nanoTime();
        long steadySince = began;
        long compilerMs = 0;
        long messages = 0;
        boolean isSteady = false;
        for (long now = began; !isSteady && now - began < WARM_UP_NS_MAX; now = System.nanoTime()) {
            messages += pass.applyAsLong(PASS_NS);
            final long total = getReport();
            if (total - compilerMs > STEADY_COMPILER_MS_MAX) {
                compilerMs = total;
                steadySince = System.nanoTime();
                messages = 0;
            }
            isSteady = now - steadySince > STEADY_NS && messages > STEADY_MESSAGES;
        }
        return isSteady;
    }

    private void takeTurns() throws IOException {
        final BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        isWarm = warmUp(ns -> {
            final long messages = turn(LEAD_NS, ns);
            forget();
            return messages;
        });
        System.out.println("ready");
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            final String[] words = line.split(" ");
            if (words[0].equals("turn")) {
                turn(Long.parseLong(words[1]) * 1000, Long.parseLong(words[2]) * 1000);
                System.out.println("ready");
            } else {
                print("");
                forget();
            }
        }
    }

    /** Warms up, and prints one sample. That is repeated if the compilers take more than 1 / `parts` of its time. */
    private void measureOnce(LongUnaryOperator pass, int parts) {
        final long began = System.nanoTime();
        final boolean isSteady = warmUp(pass);
        final long ns = options.timeNs();
        do {
            final long compilerMs = getReport();
            pass.applyAsLong(ns);
            isWarm = isSteady && (getReport() - compilerMs) * 1_000_000 <= ns / parts;
        } while (!isWarm && System.nanoTime() - began < WARM_UP_NS_MAX);
        print(",\"samples_max\":" + Integer.getInteger("samples", 1000));
    }

    private void startCold() {
        final int rate = options.number("--rate");
        // The messages at the rate alone would take long to make the code hot. A pause delays every message that is due
        // meanwhile, so it must stay well below 1%.
        measureOnce(ns -> pingBackToBack(PASS_NS / 2) + pingAtRate(ns, rate), 200);
    }

    private String rate() {
        final double rate = arrivedInAll * 1e9 / Math.max(floodNsInAll, 1);
        return "\"messages\":" + arrivedInAll + ",\"lost\":" + (sentInAll - arrivedInAll) + ",\"msgs_per_s\":"
            + Math.round(rate) + ",\"payload_bits_per_s\":" + Math.round(rate * (sizeMin + size) / 2 * 8);
    }

    private String roundTrips() {
        Arrays.sort(samples, 0, sampleCount);
        return "\"count\":" + sampleCount + ",\"lost\":0,\"rtt_ns\":{\"p50\":" + perMille(500) + ",\"p90\":"
            + perMille(900) + ",\"p99\":" + perMille(990) + ",\"p99.9\":" + perMille(999) + ",\"max\":"
            + perMille(1000) + "}" + (options.has("--cold-start") ? ",\"histogram_ns\":" + histogram() : "");
    }

    private int perMille(long part) {
        return samples[(int) ((sampleCount * part + 999) / 1000 - 1)];
    }

    /** Of the sorted samples, each rounded up to three significant digits. */
    private String histogram() {
        final StringBuilder text = new StringBuilder("[");
        for (int first = 0, next = 0; first < sampleCount; first = next) {
            long unit = 1;
            while (samples[first] / unit >= 1000) {
                unit *= 10;
            }
            final long value = (samples[first] + unit - 1) / unit * unit;
            while (next < sampleCount && samples[next] <= value) {
                ++next;
            }
            text.append(first == 0 ? "[" : ",[").append(value).append(',').append(next - first).append(']');
        }
        return text.append(']').toString();
    }
}
