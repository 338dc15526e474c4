import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import kafka.server.KafkaConfig;
import kafka.server.KafkaServer;
import kafka.zk.KafkaZkClient;
import kafka.zk.ZkMigrationClient;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.utils.Exit;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.metadata.migration.KRaftMigrationZkWriter;
import org.apache.kafka.metadata.migration.TopicMigrationClient.TopicVisitorInterest;
import org.apache.kafka.metadata.migration.ZkMigrationLeadershipState;
import org.apache.kafka.security.PasswordEncoder;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import scala.Option;
import scala.runtime.BoxedUnit;

/**
 * Lets Kafka 3.9 judge ZooKeeper trees of a cluster with one broker, all in this process.
 *
 * Each line of the input is a tree, {PATH: DATA}, where the data "-" is null. Each line of the output is empty if Kafka
 * takes the tree, or else names the stage that failed and its error. The stages are those of the migration driver (wait,
 * takeover, copy, sync), and the restart of a broker that also becomes the ZooKeeper controller.
 */
public class JudgeNodes {
    private static final Set<String> EPHEMERAL = Set.of("/brokers/ids/1", "/controller");
    private static final int TIMEOUT_MS = 120_000;

    private static Path directory;
    private static String address;
    private static ZooKeeper zooKeeper;
    private static int chroots;

    private String stage;
    private ZkMigrationLeadershipState state;

    public static void main(String[] args) throws Exception {
        directory = Path.of(args[0]);
        Exit.setExitProcedure(JudgeNodes::preventExit);
        Exit.setHaltProcedure(JudgeNodes::preventExit);
        ServerCnxnFactory server =
            ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        server.startup(new ZooKeeperServer(directory.toFile(), directory.toFile(), TIMEOUT_MS / 20));
        address = "127.0.0.1:" + server.getLocalPort();
        zooKeeper = new ZooKeeper(address, TIMEOUT_MS, event -> { });
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(new JudgeNodes().judge(new ObjectMapper().readTree(line)));
        }
        Runtime.getRuntime().halt(0);
    }

    private static void preventExit(int code, String message) {
        throw new IllegalStateException("the process exits with " + code);
    }

    private String judge(JsonNode tree) throws Exception {
        // A broker repairs some nodes when it becomes the controller, so each part gets a copy of its own.
        String forDriver = write(tree, true);
        String forBroker = write(tree, false);
        try {
            migrate(forDriver);
            restartBroker(forBroker);
            return "";
        } catch (Exception error) {
            return stage + ": " + error.toString().lines().findFirst().orElse("");
        }
    }

    /** Writes a tree below a new chroot and returns its connection string. */
    private static String write(JsonNode tree, boolean isBrokerRunning) throws Exception {
        String chroot = "/" + chroots++;
        Map<String, String> nodes = new TreeMap<>(Map.of("", "-"));
        tree.fields().forEachRemaining(node -> {
            nodes.put(node.getKey(), node.getValue().asText());
            for (String path = node.getKey(); !path.isEmpty(); path = path.substring(0, path.lastIndexOf('/'))) {
                nodes.putIfAbsent(path, "-");
            }
        });
        for (Map.Entry<String, String> node : nodes.entrySet()) {
            boolean isEphemeral = EPHEMERAL.contains(node.getKey());
            if (isBrokerRunning || !isEphemeral) {
                byte[] data = node.getValue().equals("-") ? null : node.getValue().getBytes(StandardCharsets.UTF_8);
                CreateMode mode = isEphemeral ? CreateMode.EPHEMERAL : CreateMode.PERSISTENT;
                zooKeeper.create(chroot + node.getKey(), data, ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
            }
        }
        return address + chroot;
    }

    private void migrate(String connect) {
        try (KafkaZkClient connection = KafkaZkClient.apply(connect, false, TIMEOUT_MS, TIMEOUT_MS, 10, Time.SYSTEM,
                "judge", new ZKClientConfig(), "judge", "judge", false, true)) {
            ZkMigrationClient client = ZkMigrationClient.apply(connection, PasswordEncoder.NOOP);
            stage = "wait";
            state = client.getOrCreateMigrationRecoveryState(ZkMigrationLeadershipState.EMPTY);
            Set<Integer> brokers = new HashSet<>(client.readBrokerIds());
            Set<String> topics = new HashSet<>();
            client.topicClient().iterateTopics(EnumSet.of(TopicVisitorInterest.TOPICS), (name, id, assignments) -> {
                topics.add(name);
                assignments.values().forEach(brokers::addAll);
            });
            require(brokers.equals(Set.of(1)), "the driver waits for the brokers " + brokers);

            stage = "takeover";
            state = client.claimControllerLeadership(state.withNewKRaftController(3001, 1));
            state = client.setMigrationRecoveryState(state.withMigrationZkVersion(-1));

            stage = "copy";
            MetadataDelta delta = new MetadataDelta(MetadataImage.EMPTY);
            delta.replay(new FeatureLevelRecord()
                .setName(MetadataVersion.FEATURE_NAME).setFeatureLevel(MetadataVersion.IBP_3_9_IV0.featureLevel()));
            client.readAllMetadata(batch -> batch.forEach(record -> delta.replay(serialized(record).message())), id -> { });
            MetadataImage image = delta.apply(new MetadataProvenance(100, 1, 0));
            require(image.topics().topicsById().size() == topics.size(), "topics are merged");

            // The second run is that of the next active controller.
            stage = "sync";
            KRaftMigrationZkWriter writer = new KRaftMigrationZkWriter(client, error -> require(false, error));
            for (int run = 0; run < 2; run++) {
                writer.handleSnapshot(image, (type, message, operation) -> state = operation.apply(state));
            }
        }
    }

    /** Returns a record as it is read from the metadata log. */
    private static ApiMessageAndVersion serialized(ApiMessageAndVersion record) {
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer bytes = ByteBuffer.allocate(MetadataRecordSerde.INSTANCE.recordSize(record, cache));
        MetadataRecordSerde.INSTANCE.write(record, cache, new ByteBufferAccessor(bytes));
        return MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(bytes.flip()), bytes.limit());
    }

    private void restartBroker(String connect) throws Exception {
        stage = "broker";
        KafkaServer broker = new KafkaServer(new KafkaConfig(Map.of(
            "broker.id", "1",
            "listeners", "PLAINTEXT://127.0.0.1:0",
            "zookeeper.connect", connect,
            "zookeeper.session.timeout.ms", String.valueOf(TIMEOUT_MS),
            "log.dirs", Files.createTempDirectory(directory, "broker").toString(),
            "log.cleaner.enable", "false",
            "controlled.shutdown.enable", "false",
            "authorizer.class.name", "kafka.security.authorizer.AclAuthorizer",
            "super.users", "User:ANONYMOUS",
            "delegation.token.secret.key", "made-up"), false), Time.SYSTEM, Option.empty(), false);
        try {
            broker.startup();
            // The controller handles this request after its election, and fails it if it had to resign.
            stage = "controller";
            CompletableFuture<Boolean> isActive = new CompletableFuture<>();
            broker.kafkaController().listPartitionReassignments(Option.empty(), result -> {
                isActive.complete(result.isLeft());
                return BoxedUnit.UNIT;
            });
            require(isActive.get(TIMEOUT_MS, TimeUnit.MILLISECONDS), "the broker resigns after its election");
        } finally {
            broker.shutdown();
        }
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalStateException(otherwise);
        }
    }
}
