import bowline.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prints the files from which Bowline's libraries are loaded. */
final class Libraries {
    public static void main(String[] arguments) throws IOException {
        World.seeds(1);
        Files.readAllLines(Path.of("/proc/self/maps")).stream().filter(it -> it.contains("/libbowline"))
            .map(it -> it.substring(it.indexOf('/'))).distinct().forEach(System.out::println);
    }
}
