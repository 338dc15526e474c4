package kr.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** A running Kafka cluster. It ends when it is closed, or when this JVM dies. */
public final class KrCluster implements AutoCloseable {
    /** Number of lines of the cluster's log that {@link #log} returns. */
    private static final int LOG_LINES = 100;
    private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

    private final Process process;
    private final Json description;
    /** Options of {@code kr dev fixture reset} that remove what tests have added. */
    private final Set<String> added = new LinkedHashSet<>();
    private int runningTests;
    private long testStartMillis = System.currentTimeMillis();

    private KrCluster(Process process, Json description) {
        this.process = process;
        this.description = description;
    }

    /** Starts a cluster with the options of {@code kr dev fixture start}. */
    public static KrCluster start(String... options) {
        try {
            Process process = Program.command(words("dev fixture start", options)).redirectErrorStream(true).start();
            StringBuilder messages = new StringBuilder();
            try (BufferedReader output = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
                for (String line = output.readLine(); line != null; line = output.readLine()) {
                    if (line.startsWith("{")) {
                        System.err.print(messages);
                        return new KrCluster(process, new Json(line));
                    }
                    messages.append(line).append('\n');
                }
            }
            throw new KrException("the cluster did not start\n" + messages.toString().strip());
        } catch (IOException error) {
            throw new KrException("cannot run kr", error);
        }
    }

    public String bootstrapServers() {
        return description.string("/bootstrap_servers");
    }

    public Optional<String> schemaRegistryUrl() {
        return Optional.ofNullable(description.string("/schema_registry_url"));
    }

    /** Returns variables for an application under test, such as {@code KAFKA_BOOTSTRAP_SERVERS}. */
    public Map<String, String> env() {
        return description.object("/variables");
    }

    /** Returns a new map with the properties of clients and of Confluent's serializers. */
    public Map<String, Object> config() {
        return clientProperties(description);
    }

    /** Like {@link #config()}, for another user of a secured cluster. */
    public Map<String, Object> config(String user) {
        return clientProperties(new Json(run(words("dev env --output=jsonl", "--user=" + user), "")));
    }

    /** Creates a topic with a new name and one partition, and returns the name. It is deleted after the test. */
    public String topic() {
        return topic(1);
    }

    /** Like {@link #topic()}, with configs such as {@code cleanup.policy=compact}. */
    public String topic(int partitions, String... configs) {
        return createTopic("test-" + UUID.randomUUID(), partitions, configs);
    }

    /**
     * Creates an empty topic with this name and one partition. It replaces an existing one. After the test, it is deleted,
     * or as the options declare it.
     */
    public String topic(String name) {
        return topic(name, 1);
    }

    /** Like {@link #topic(String)}, with configs such as {@code cleanup.policy=compact}. */
    public String topic(String name, int partitions, String... configs) {
        run(words("dev fixture reset", "--topic=" + name), "");
        return createTopic(name, partitions, configs);
    }

    private String createTopic(String name, int partitions, String... configs) {
        List<String> words = words("topic create", name, "--partitions=" + partitions);
        Arrays.stream(configs).forEach(config -> words.add("--config-entry=" + config));
        run(words, "");
        remember("--restore=" + name);
        return name;
    }

    /** Adds a rule with the options of {@code kr dev fault add}, and returns its id. The test fails if it never fires. */
    public String fault(String options, String... more) {
        String rule = run(words("dev fault add --output=name " + options, more), "").strip();
        remember("--rule=" + rule);
        return rule;
    }

    /** Runs {@code kr} on the cluster, and returns its output. Only the first argument is split at blanks. */
    public String kr(String command, String... more) {
        return krWithInput("", command, more);
    }

    /** Like {@link #kr}, with a text as standard input. */
    public String krWithInput(String input, String command, String... more) {
        List<String> words = words(command, more);
        if (words.get(0).equals("dev")) {
            rememberFaults();
        }
        return run(words, input);
    }

    /** Returns the end of the cluster's log. */
    public String log() {
        return run(words("dev logs --tail=" + LOG_LINES), "");
    }

    /** Marks the start of a test. Topics and faults that were added before it stay. */
    public synchronized void beginTest() {
        if (runningTests++ == 0) {
            added.clear();
            testStartMillis = System.currentTimeMillis();
        }
    }

    /**
     * Removes the topics and faults of a test, once no other test runs. Prints the log if the test has failed.
     *
     * @throws KrException if a fault rule has never fired
     */
    public synchronized void endTest(boolean hasFailed) {
        boolean needsLog = true;
        try {
            runningTests = Math.max(runningTests - 1, 0);
            if (runningTests == 0 && !added.isEmpty()) {
                String[] options = added.toArray(String[]::new);
                added.clear();
                run(words("dev fixture reset", options), "");
            }
            needsLog = hasFailed;
        } finally {
            if (needsLog && process.isAlive()) {
                System.err.print("Kafka log:\n" + run(words("dev fixture log --since-ms=" + testStartMillis), ""));
            }
        }
    }

    /** Deletes the cluster. */
    @Override
    public void close() {
        try {
            // The cluster ends with its input. On Windows, a signal would skip its clean-up.
            process.getOutputStream().close();
        } catch (IOException error) {
            process.destroy();
        }
        process.onExit().join();
    }

    /** Returns the same cluster without remembered topics and faults. */
    KrCluster forTest() {
        return new KrCluster(process, description);
    }

    private synchronized void rememberFaults() {
        if (!added.contains("--heal")) {
            added.addAll(List.of("--heal", "--since-ms=" + System.currentTimeMillis()));
        }
    }

    private synchronized void remember(String option) {
        added.add(option);
    }

    private String run(List<String> words, String input) {
        return Program.run(words, description.object("/kr_variables"), input);
    }

    private static synchronized Map<String, Object> clientProperties(Json source) {
        Map<String, String> properties = source.object("/client_properties/java");
        // Clients from Kafka 4.0 on call only the token endpoints in this system property.
        String url = properties.get("sasl.oauthbearer.token.endpoint.url");
        String allowed = System.getProperty(ALLOWED_URLS, "");
        if (url != null && !allowed.contains(url)) {
            System.setProperty(ALLOWED_URLS, allowed.isEmpty() ? url : allowed + "," + url);
        }
        return new LinkedHashMap<>(properties);
    }

    private static List<String> words(String line, String... more) {
        List<String> words = new ArrayList<>(List.of(line.strip().split("\\s+")));
        words.addAll(List.of(more));
        return words;
    }
}
