import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The command line that `bowline bench --compare` gives a program. Throws IllegalArgumentException if it is wrong. */
final class PeerOptions {
    private static final int SUBSCRIBERS_MAX = 16;

    private final String role;
    private final Map<String, String> values =
        new HashMap<>(Map.of("--size", "64", "--burst", "256", "--subscribers", "1"));

    PeerOptions(List<String> words) {
        if (words.size() % 2 != 1 || !List.of("serve", "ping", "flood").contains(words.get(0))) {
            throw new IllegalArgumentException("expected serve, ping or flood, and then options with their values");
        }
        role = words.get(0);
        for (int i = 1; i < words.size(); i += 2) {
            values.put(words.get(i), words.get(i + 1));
        }
        if (size() < Messages.REPORT_BYTES || size() > 1344 || size() % Long.BYTES != 0) {
            throw new IllegalArgumentException("--size: must be a multiple of 8, from 40 to 1344");
        }
        if (sizeMin() < Messages.BYTES_MIN || sizeMin() > size()) {
            throw new IllegalArgumentException("--size-min: must be from 32 to --size");
        }
        if (subscribers() > SUBSCRIBERS_MAX) {
            throw new IllegalArgumentException("--subscribers: must be from 1 to " + SUBSCRIBERS_MAX);
        }
    }

    boolean serves() {
        return role.equals("serve");
    }

    boolean floods() {
        return role.equals("flood");
    }

    boolean has(String option) {
        return values.containsKey(option);
    }

    String text(String option) {
        if (!has(option)) {
            throw new IllegalArgumentException(option + " is missing");
        }
        return values.get(option);
    }

    int number(String option) {
        return positive(option, "", "a positive whole number");
    }

    int size() {
        return number("--size");
    }

    int sizeMin() {
        return has("--size-min") ? number("--size-min") : size();
    }

    int subscribers() {
        return number("--subscribers");
    }

    /** ADDRESS:PORT from these two options, and those of the further subscribers, whose addresses are consecutive. */
    List<String> endpoints(String addressOption, String portOption, int count) throws UnknownHostException {
        final List<String> all = new ArrayList<>(List.of(text(addressOption) + ":" + number(portOption)));
        for (int i = 1; i < count; ++i) {
            final ByteBuffer address = ByteBuffer.wrap(InetAddress.getByName(text(addressOption)).getAddress());
            if (address.capacity() != Integer.BYTES) {
                throw new IllegalArgumentException("--subscribers: the server's address must be one of IPv4");
            }
            address.putInt(0, address.getInt(0) + i);
            all.add(InetAddress.getByAddress(address.array()).getHostAddress() + ":" + number(portOption));
        }
        return all;
    }

    long timeNs() {
        return positive("--time", "ms", "a number of milliseconds, such as 500ms") * 1_000_000L;
    }

    private int positive(String option, String unit, String expected) {
        final String text = text(option);
        if (!text.matches("[1-9][0-9]{0,8}" + unit)) {
            throw new IllegalArgumentException(option + ": must be " + expected);
        }
        return Integer.parseInt(text.substring(0, text.length() - unit.length()));
    }
}
