import java.util.Arrays;

import net.openhft.affinity.Affinity;

/**
 * One sample of another product's store, for compare.py. Prints JSON.
 * Usage: Sample chronicle|aeron sync|round-trip FOLDER CPU CPU
 */
public final class Sample {
    static final int MESSAGE_BYTES = 64;
    private static final long INTERVAL_NS = 50_000;
    private static final int TIMED_TRIPS = 20_000;
    private static final int TIMED_SYNCS = 1_000;

    /** One direction. One thread sends and one receives. Each message begins with its number. */
    interface Channel {
        boolean send(long number);

        /** Reads all bytes of the next message, and returns its number, or 0 if there is none. */
        long receive();

        /** Returns once the disk has confirmed all that was sent. */
        void awaitSync();
    }

    interface Store {
        Channel open(int id);
    }

    public static void main(String[] words) throws Exception {
        final boolean syncs = words[1].equals("sync");
        final int first = Integer.parseInt(words[3]);
        final int second = Integer.parseInt(words[4]);
        if (syncs) {
            Affinity.setAffinity(second);  // for the store's own threads
        }
        final Store store =
            words[0].equals("aeron") ? new AeronStore(words[2], syncs) : new ChronicleStore(words[2], syncs);
        final long[] times = syncs ? timeSyncs(store.open(1), first) : timeTrips(store, first, second);
        Arrays.sort(times);
        System.out.printf("{\"p50\":%d,\"p99\":%d}%n", times[times.length / 2], times[times.length * 99 / 100]);
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    private static long[] timeSyncs(Channel channel, int cpu) {
        Affinity.setAffinity(cpu);
        final long[] times = new long[TIMED_SYNCS];
        long number = 0;
        for (int i = 0; i < 200_000; ++i) {  // for the compiler
            sendNext(channel, ++number);
        }
        for (int pass = 0; pass < 3; ++pass) {
            for (int i = 0; i < times.length; ++i) {
                final long start = System.nanoTime();
                sendNext(channel, ++number);
                channel.awaitSync();
                times[i] = System.nanoTime() - start;
            }
        }
        return times;
    }

    private static void sendNext(Channel channel, long number) {
        while (!channel.send(number)) {
            Thread.onSpinWait();
        }
    }

    /** Each message is timed from when it was due. Only the last pass counts, so that all code is compiled. */
    private static long[] timeTrips(Store store, int first, int second) {
        final Channel out = store.open(1);
        final Channel back = store.open(2);
        new Thread(() -> {
            Affinity.setAffinity(second);
            for (;;) {
                echo(out, back);
            }
        }).start();
        Affinity.setAffinity(first);
        final long[] times = new long[TIMED_TRIPS];
        for (long pass = 0; pass < 6; ++pass) {
            timePass(out, back, pass * times.length, times);
        }
        return times;
    }

    private static void echo(Channel out, Channel back) {
        final long number = out.receive();
        if (number != 0) {
            sendNext(back, number);
        }
    }

    private static void timePass(Channel out, Channel back, long before, long[] times) {
        final long start = System.nanoTime() + INTERVAL_NS;
        for (int sent = 0, answered = 0; answered < times.length;) {
            if (sent < times.length && start + sent * INTERVAL_NS <= System.nanoTime() && out.send(before + sent + 1)) {
                ++sent;
            }
            final long number = back.receive();
            if (number != 0) {
                if (number != before + answered + 1) {
                    throw new IllegalStateException("message " + number + " is out of order");
                }
                times[answered] = System.nanoTime() - start - answered * INTERVAL_NS;
                ++answered;
            }
        }
    }
}
