package kr.kafka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** Finds and runs the program {@code kr}. The file program.js of the npm package selects it by the same rule. */
final class Program {
    private static final Map<String, String> NAMES =
        Map.of("amd64", "x86_64", "arm64", "aarch64", "Linux", "linux", "Mac OS X", "macos");
    private static final Map<String, String> GLIBC_LOADERS =
        Map.of("x86_64-linux", "/lib64/ld-linux-x86-64.so.2", "aarch64-linux", "/lib/ld-linux-aarch64.so.1");
    private static final boolean IS_WINDOWS = System.getProperty("os.name").startsWith("Windows");
    private static final String FILE_NAME = IS_WINDOWS ? "kr.exe" : "kr";

    private static Path unpacked;

    private Program() {}

    static ProcessBuilder command(List<String> words) throws IOException {
        List<String> command = new ArrayList<>(words);
        if (IS_WINDOWS && !"false".equalsIgnoreCase(System.getProperty("jdk.lang.Process.allowAmbiguousCommands"))) {
            // Java joins the words to one line, and by default does not escape their quotes.
            command.replaceAll(word -> word.replaceAll("(\\\\*)\"", "$1$1\\\\\""));
        }
        Optional<String> chosen = variable("KR_BIN");
        command.add(0, chosen.isPresent() ? chosen.get() : unpack().toString());
        return new ProcessBuilder(command);
    }

    /** Returns the output of a command, which must succeed. */
    static String run(List<String> words, Map<String, String> variables, String input) {
        String shown = "kr " + String.join(" ", words);
        try {
            ProcessBuilder command = command(words);
            command.environment().putAll(variables);
            Process process = command.start();
            try {
                Future<byte[]> output = inBackground(process.getInputStream()::readAllBytes);
                Future<byte[]> messages = inBackground(process.getErrorStream()::readAllBytes);
                inBackground(() -> {
                    try (OutputStream stdin = process.getOutputStream()) {
                        stdin.write(input.getBytes(UTF_8));
                        return null;
                    }
                });
                if (process.waitFor() != 0) {
                    throw new KrException(shown + "\n" + new String(messages.get(), UTF_8).strip());
                }
                return new String(output.get(), UTF_8);
            } finally {
                process.destroy();
            }
        } catch (IOException | ExecutionException error) {
            throw new KrException("cannot run " + shown, error);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw new KrException("cannot wait for " + shown, error);
        }
    }

    private static <T> Future<T> inBackground(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        new Thread(task, "kr").start();
        return task;
    }

    /** Copies the program from the jar to the user's cache. Without a usable cache, this JVM gets a temporary copy. */
    private static synchronized Path unpack() throws IOException {
        if (unpacked != null && Files.exists(unpacked)) {
            return unpacked;
        }
        String resources = selectResources();
        Path cache = variable("XDG_CACHE_HOME").or(() -> variable("LOCALAPPDATA").filter(path -> IS_WINDOWS))
            .map(Path::of).orElse(Path.of(System.getProperty("user.home"), ".cache"));
        try (InputStream digest = Program.class.getResourceAsStream(resources + "/sha256")) {
            Path directory = cache.resolve("kr-kafka").resolve(new String(digest.readAllBytes(), UTF_8));
            // The home of a user without an account is "?", which is no valid path on Windows.
            unpacked = cache.toString().startsWith("?") ? null : unpackTo(directory, resources);
        } catch (IOException unwritable) {
            unpacked = null;
        }
        if (unpacked == null || !Files.isExecutable(unpacked)) {
            Path directory = Files.createTempDirectory("kr-kafka-");
            List.of("", "lock", FILE_NAME).forEach(name -> directory.resolve(name).toFile().deleteOnExit());
            unpacked = unpackTo(directory, resources);
        }
        return unpacked;
    }

    /** Returns the directory in the jar that has the best program for this machine. */
    private static String selectResources() throws IOException {
        List<String> platforms = usablePlatforms();
        for (String platform : platforms) {
            String resources = "programs/" + platform;
            if (Program.class.getResource(resources + "/sha256") != null) {
                return resources;
            }
        }
        throw new KrException("this jar has no programs/" + platforms.get(0) + "; install kr, and set KR_BIN to its path");
    }

    /** Returns the platforms whose programs run on this machine. The static program is last, because it lacks Kerberos. */
    private static List<String> usablePlatforms() throws IOException {
        if (IS_WINDOWS) {
            // Windows on Arm runs this program too.
            return List.of("x86_64-windows");
        }
        String platform = name("os.arch") + "-" + name("os.name");
        String loader = GLIBC_LOADERS.get(platform);
        if (loader == null) {
            return List.of(platform);
        }
        return isGlibc(Path.of(loader)) ? List.of(platform, platform + "-musl") : List.of(platform + "-musl");
    }

    /** Returns true if glibc's loader is at this path. Alpine has no such file, or an imitation that cannot run all programs. */
    private static boolean isGlibc(Path loader) throws IOException {
        if (!Files.exists(loader)) {
            return false;
        }
        String content = Files.readString(loader, ISO_8859_1);
        return !content.contains("musl") && !content.contains("gcompat");
    }

    private static Path unpackTo(Path directory, String resources) throws IOException {
        Path program = directory.resolve(FILE_NAME);
        if (Files.exists(program)) {
            return program;
        }
        Path lockFile = Files.createDirectories(directory).resolve("lock");
        try (FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            InputStream content = Program.class.getResourceAsStream(resources + "/" + FILE_NAME)) {
            // Other JVMs may unpack it at the same time.
            lock.lock();
            if (!Files.exists(program)) {
                Path partial = directory.resolve("kr.tmp");
                Files.copy(content, partial, StandardCopyOption.REPLACE_EXISTING);
                if (!IS_WINDOWS) {
                    Files.setPosixFilePermissions(partial, PosixFilePermissions.fromString("rwxr-xr-x"));
                }
                Files.move(partial, program, StandardCopyOption.ATOMIC_MOVE);
            }
        }
        return program;
    }

    private static String name(String property) {
        return NAMES.getOrDefault(System.getProperty(property), System.getProperty(property));
    }

    private static Optional<String> variable(String name) {
        return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isEmpty());
    }
}
