package kr.kafka.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArraySet;
import kr.kafka.KrCluster;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

/** The bean {@code embeddedKafka}, with which {@code KafkaTestUtils} works on a cluster of {@code kr}. */
final class KrEmbeddedBroker implements EmbeddedKafkaBroker {
    private static final Duration ASSIGNMENT_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(20);

    private final KrCluster cluster;
    private final Set<String> topics;
    private final int partitions;
    private volatile int adminTimeoutSeconds = DEFAULT_ADMIN_TIMEOUT;

    KrEmbeddedBroker(KrCluster cluster, List<String> topics, int partitions) {
        this.cluster = cluster;
        this.topics = new CopyOnWriteArraySet<>(topics);
        this.partitions = partitions;
    }

    @Override
    public String getBrokersAsString() {
        return cluster.bootstrapServers();
    }

    @Override
    public Set<String> getTopics() {
        return Set.copyOf(topics);
    }

    @Override
    public int getPartitionsPerTopic() {
        return partitions;
    }

    @Override
    public void addTopics(String... names) {
        addTopics(newTopics(names));
    }

    @Override
    public void addTopics(NewTopic... added) {
        addTopicsWithResults(added).forEach((name, error) -> {
            if (error != null) {
                throw new KafkaException("cannot create topic " + name, error);
            }
        });
    }

    @Override
    public Map<String, Exception> addTopicsWithResults(String... names) {
        return addTopicsWithResults(newTopics(names));
    }

    @Override
    public Map<String, Exception> addTopicsWithResults(NewTopic... added) {
        Map<String, Object> config = cluster.config();
        config.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, adminTimeoutSeconds * 1000);
        config.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, adminTimeoutSeconds * 1000);
        Map<String, Exception> errors = new HashMap<>();
        try (Admin admin = Admin.create(config)) {
            admin.createTopics(List.of(added)).values().forEach((name, created) -> {
                topics.add(name);
                try {
                    created.toCompletionStage().toCompletableFuture().join();
                    errors.put(name, null);
                } catch (CompletionException error) {
                    errors.put(name, error);
                }
            });
        }
        return errors;
    }

    private NewTopic[] newTopics(String... names) {
        return Arrays.stream(names).map(name -> new NewTopic(name, Optional.of(partitions), Optional.empty())).toArray(NewTopic[]::new);
    }

    @Override
    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd, String... names) {
        if (!topics.containsAll(List.of(names))) {
            throw new IllegalArgumentException(List.of(names) + " are not all among the embedded topics " + topics);
        }
        consumer.subscribe(List.of(names));
        Instant deadline = Instant.now().plus(ASSIGNMENT_TIMEOUT);
        while (consumer.assignment().isEmpty()) {
            if (Instant.now().isAfter(deadline)) {
                throw new IllegalStateException("the consumer was assigned no partition of " + List.of(names));
            }
            consumer.poll(POLL);
        }
        if (seekToEnd) {
            consumer.seekToEnd(consumer.assignment());
        } else {
            consumer.seekToBeginning(consumer.assignment());
        }
        // A seek takes effect only when the position is needed.
        consumer.assignment().forEach(consumer::position);
    }

    @Override
    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... names) {
        consumeFromEmbeddedTopics(consumer, false, names);
    }

    @Override
    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean seekToEnd, String name) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, name);
    }

    @Override
    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String name) {
        consumeFromEmbeddedTopics(consumer, false, name);
    }

    @Override
    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, topics.toArray(String[]::new));
    }

    @Override
    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
        consumeFromAllEmbeddedTopics(consumer, false);
    }

    @Override
    public EmbeddedKafkaBroker adminTimeout(int seconds) {
        adminTimeoutSeconds = seconds;
        return this;
    }

    @Override
    public EmbeddedKafkaBroker kafkaPorts(int... ports) {
        throw new UnsupportedOperationException("the cluster always uses free ports");
    }

    @Override
    public EmbeddedKafkaBroker brokerProperties(Map<String, String> properties) {
        throw new UnsupportedOperationException("the cluster has started; set brokerProperties in @KrEmbeddedKafka");
    }

    @Override
    public EmbeddedKafkaBroker brokerListProperty(String name) {
        throw new UnsupportedOperationException("the cluster has started; set bootstrapServersProperty in @KrEmbeddedKafka");
    }
}
