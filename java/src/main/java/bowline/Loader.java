package bowline;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Loads the JNI layer from the jar. The system's loader finds the libraries for which LibraryPath has no file. */
@SuppressWarnings("restricted")  // System.load
final class Loader {
    private static final String OTHER_FOLDER =
        ". Start java with -Dbowline.tmpdir=DIRECTORY, and name one that is writable and allows programs";

    private static volatile LibraryPath libraries;

    private Loader() {
    }

    static void load() {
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
                libraries = new LibraryPath(Files.getOwner(copy));
                libraries.engine().ifPresent(Loader::loadNamed);
                loadCopy(copy);
            } finally {
                Files.delete(copy);
            }
        } catch (IOException error) {
            throw failure("cannot unpack its JNI layer into " + folder + ": " + error + OTHER_FOLDER);
        }
    }

    static void loadTesting() {
        final String name = "libbowline-testing.so.1";
        final byte[] why;
        Bowline.version();  // the first native call runs load()
        try (Arena arena = new Arena()) {
            why = Native.testingOpen(arena.text(libraries.testKit(name).map(Path::toString).orElse(name)));
        }
        if (why != null) {
            throw failure(new String(why, StandardCharsets.UTF_8) + ". A World needs " + name
                + " beside libbowline, as new as this jar");
        }
    }

    private static void loadNamed(Path library) {
        try {
            System.load(library.toString());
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
                + "its path. The jar must have been built for " + System.getProperty("os.arch") + libraries.refusal());
        }
    }

    private static UnsatisfiedLinkError failure(String why) {
        return new UnsatisfiedLinkError("cannot load Bowline: " + why + ".");
    }
}
