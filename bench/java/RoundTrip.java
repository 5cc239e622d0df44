import java.util.Arrays;

/**
 * The side of Java in compare_java.py. `ping` prints the median and the p99 of its round trips, in ns.
 * Usage: RoundTrip send|sendNow|aeron ping|echo host:FOLDER COUNT
 */
public final class RoundTrip {
    static final int MESSAGE_BYTES = 64;
    private static final int WARM_UP_PASSES = 100;
    private static final int WARM_UP_TRIPS = 10_000;

    /** One end of the exchange. */
    interface End {
        /** Sends a message that begins with this byte, and polls until it is back. */
        void ping(byte mark);

        /** Polls once, and sends back what has come. */
        void echo();
    }

    private RoundTrip() {
    }

    public static void main(String[] words) {
        final boolean echoes = words[1].equals("echo");
        final End end = words[0].equals("aeron") ? new AeronEnd(echoes, words[2].substring("host:".length()))
            : new BowlineEnd(echoes, words[2], words[0].equals("sendNow"));
        while (echoes) {
            echoMany(end);
        }
        for (int pass = 0; pass < WARM_UP_PASSES; ++pass) {
            time(end, new long[WARM_UP_TRIPS]);
        }
        final long[] times = new long[Integer.parseInt(words[3])];
        time(end, times);
        Arrays.sort(times);
        System.out.println(times[times.length / 2] + " " + times[(int) (times.length * 99L / 100)]);
        Runtime.getRuntime().halt(0);
    }

    private static void echoMany(End end) {
        for (int i = 0; i < 1000; ++i) {
            end.echo();
        }
    }

    private static void time(End end, long[] times) {
        for (int i = 0; i < times.length; ++i) {
            final long began = System.nanoTime();
            end.ping((byte) i);
            times[i] = System.nanoTime() - began;
        }
    }
}
