import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Compares the library's offsets and constants with the output of layouts.c. */
final class Layouts {
    public static void main(String[] words) throws Exception {
        final List<String> lines = Files.readAllLines(Path.of(words[0]));
        Tests.expect(lines.size() > 60, true);
        for (final String line : lines) {
            final String[] parts = line.split(" ");
            final Class<?> type = Class.forName("bowline." + parts[0]);
            final Field field = type.getDeclaredField(parts[1].toUpperCase(Locale.ROOT));
            field.setAccessible(true);
            final Object value = field.get(null) instanceof Enum<?> constant ? constant.ordinal() : field.get(null);
            Tests.expect(parts[0] + " " + parts[1] + " " + value, line);
        }
    }
}
