package bowline;

import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses libbowline: the file that BOWLINE_LIBRARY names, or else the one with which the jar was built. The jar may
 * have moved to a machine on which anybody can create that path, so it is taken only if no other user can change it.
 */
final class LibraryPath {
    private static final String NAME = "libbowline.so.1";
    private static final int STICKY = 01000;
    private static final int GROUP_WRITES = 020;
    private static final int OTHERS_WRITE = 02;

    private final String named = System.getenv().getOrDefault("BOWLINE_LIBRARY", "");
    private final List<UserPrincipal> trusted;
    private final Optional<Path> engine;
    private volatile String refusal = "";

    LibraryPath(UserPrincipal user) {
        trusted = List.of(user, ownerOfJar().orElse(user));
        engine = named.isEmpty() ? ofBuild().filter(this::isSafe) : Optional.of(Path.of(named).toAbsolutePath());
    }

    /** Empty if the system's loader is to find it. */
    Optional<Path> engine() {
        return engine;
    }

    /** Likewise. It is installed beside libbowline, and a build directory has it in testing/. */
    Optional<Path> testKit(String name) {
        return engine.stream().flatMap(it -> Stream.of(name, "../testing/" + name).map(it::resolveSibling))
            .filter(it -> named.isEmpty() ? isSafe(it) : Files.exists(it)).findFirst();
    }

    /** For the end of an error: why a file was passed over, or nothing. */
    String refusal() {
        return refusal;
    }

    /** Empty if the environment gives the system's loader another library. */
    private static Optional<Path> ofBuild() {
        try (InputStream folder = LibraryPath.class.getResourceAsStream("library-folder.txt")) {
            final boolean isOverridden = System.getenv().getOrDefault("LD_PRELOAD", "").contains("libbowline.so")
                || Stream.of(System.getenv().getOrDefault("LD_LIBRARY_PATH", "").split("[:;]"))
                    .anyMatch(it -> !it.isEmpty() && Files.exists(Path.of(it, NAME)));
            return folder == null || isOverridden ? Optional.empty()
                : Optional.of(Path.of(new String(folder.readAllBytes(), StandardCharsets.UTF_8), NAME));
        } catch (IOException | InvalidPathException unusable) {
            return Optional.empty();
        }
    }

    /** That user can change this code anyway. */
    private static Optional<UserPrincipal> ownerOfJar() {
        try {
            return Optional.of(Files.getOwner(
                Path.of(LibraryPath.class.getProtectionDomain().getCodeSource().getLocation().toURI())));
        } catch (IOException | URISyntaxException | RuntimeException notAFile) {
            return Optional.empty();
        }
    }

    private boolean isSafe(Path file) {
        try {
            if (!Files.isReadable(file)) {
                return false;
            }
            final Optional<Path> open = firstOpenPart(file);
            open.ifPresent(it -> refusal = ". It does not take " + file + ", because another user can change " + it);
            return open.isEmpty();
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Goes down from the root and through each link, so nobody else can replace a part that has been checked. */
    private Optional<Path> firstOpenPart(Path path) throws IOException {
        Path part = path.getRoot();
        for (final Path name : path) {
            part = part.resolve(name);
            if (isOpen(part)) {
                return Optional.of(part);
            }
            if (Files.isSymbolicLink(part)) {
                final Optional<Path> open = firstOpenPart(part.resolveSibling(Files.readSymbolicLink(part)));
                if (open.isPresent()) {
                    return open;
                }
            }
        }
        return Optional.empty();
    }

    /** A group that has the owner's name counts as the owner. In a sticky folder, only an entry's owner replaces it. */
    private boolean isOpen(Path part) throws IOException {
        final var file = Files.readAttributes(part, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        final var unix = Files.readAttributes(part, "unix:uid,mode", LinkOption.NOFOLLOW_LINKS);
        final int mode = (Integer) unix.get("mode");
        final int writers = OTHERS_WRITE | (file.group().getName().equals(file.owner().getName()) ? 0 : GROUP_WRITES);
        final boolean isModeHarmless = file.isSymbolicLink() || (file.isDirectory() && (mode & STICKY) != 0);
        return !(unix.get("uid").equals(0) || trusted.contains(file.owner()))
            || (!isModeHarmless && (mode & writers) != 0);
    }
}
