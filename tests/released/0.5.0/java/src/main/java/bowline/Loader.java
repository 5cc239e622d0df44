package bowline;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Loads the JNI layer from the jar. The system's loader then finds libbowline, unless BOWLINE_LIBRARY names it. */
final class Loader {
    private Loader() {
    }

    static void load() {
        try (InputStream carried = Loader.class.getResourceAsStream("libbowline_jni.so")) {
            if (carried == null) {
                throw new IOException("the class path lacks bowline/libbowline_jni.so");
            }
            final String library = System.getenv("BOWLINE_LIBRARY");
            if (library != null && !library.isEmpty()) {
                System.load(Path.of(library).toAbsolutePath().toString());
            }
            final Path copy = Files.createTempFile("libbowline_jni", ".so");
            try {
                try (OutputStream out = Files.newOutputStream(copy)) {
                    carried.transferTo(out);
                }
                System.load(copy.toAbsolutePath().toString());
            } finally {
                Files.delete(copy);
            }
        } catch (IOException | UnsatisfiedLinkError error) {
            throw new UnsatisfiedLinkError("cannot load Bowline: " + error.getMessage() + ". Install a libbowline1 as "
                + "new as this jar, or set BOWLINE_LIBRARY to its path. The directory java.io.tmpdir must be writable, "
                + "and must not be mounted with noexec.");
        }
    }
}
