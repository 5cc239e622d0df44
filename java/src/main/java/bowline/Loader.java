package bowline;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Loads the JNI layer from the jar. The system's loader then finds libbowline, unless BOWLINE_LIBRARY names it. */
final class Loader {
    private static final String OTHER_FOLDER =
        ". Start java with -Dbowline.tmpdir=DIRECTORY, and name one that is writable and allows programs";

    private Loader() {
    }

    static void load() {
        final String library = System.getenv("BOWLINE_LIBRARY");
        if (library != null && !library.isEmpty()) {
            loadNamed(library);
        }
        final Path folder = Path.of(System.getProperty("bowline.tmpdir", System.getProperty("java.io.tmpdir")));
        try (InputStream carried = Loader.class.getResourceAsStream("libbowline_jni.so")) {
            if (carried == null) {
                throw failure("the class path lacks bowline/libbowline_jni.so. Keep that file when you repack the jar");
            }
            final Path copy = Files.createTempFile(folder, "libbowline_jni", ".so");
            try {
                try (OutputStream out = Files.newOutputStream(copy)) {
                    carried.transferTo(out);
                }
                loadCopy(copy);
            } finally {
                Files.delete(copy);
            }
        } catch (IOException error) {
            throw failure("cannot unpack its JNI layer into " + folder + ": " + error + OTHER_FOLDER);
        }
    }

    /** Loads libbowline-testing. It is installed beside libbowline, and a build directory has it in testing/. */
    static void loadTesting() {
        final String name = "libbowline-testing.so.1";
        final String library = System.getenv("BOWLINE_LIBRARY");
        final String path = library == null || library.isEmpty() ? name
            : Stream.of(name, "../testing/" + name).map(Path.of(library).toAbsolutePath()::resolveSibling)
                .filter(Files::exists).map(Path::toString).findFirst().orElse(name);
        final byte[] why;
        try (Arena arena = new Arena()) {
            why = Native.testingOpen(arena.text(path));
        }
        if (why != null) {
            throw failure(new String(why, StandardCharsets.UTF_8) + ". A World needs " + name + " beside libbowline");
        }
    }

    private static void loadNamed(String library) {
        try {
            System.load(Path.of(library).toAbsolutePath().toString());
        } catch (UnsatisfiedLinkError error) {
            // The JVM gives a file to only one class loader, but the JNI layer needs it only to be in the process.
            if (!String.valueOf(error.getMessage()).contains("loaded in another classloader")) {
                throw failure(error.getMessage() + ". Set BOWLINE_LIBRARY to the path of libbowline.so.1, or unset it");
            }
        }
    }

    private static void loadCopy(Path copy) {
        try {
            System.load(copy.toAbsolutePath().toString());
        } catch (UnsatisfiedLinkError error) {
            if (copy.toFile().setExecutable(true) && !Files.isExecutable(copy)) {
                throw failure(copy.getParent() + " is mounted with noexec" + OTHER_FOLDER);
            }
            throw failure(error.getMessage() + ". Install a libbowline1 as new as this jar, or set BOWLINE_LIBRARY to "
                + "its path. The jar must have been built for " + System.getProperty("os.arch"));
        }
    }

    private static UnsatisfiedLinkError failure(String why) {
        return new UnsatisfiedLinkError("cannot load Bowline: " + why + ".");
    }
}
