package kr.kafka.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import kr.kafka.KrCluster;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.TopicExistsException;

/** Methods of Spring's {@code EmbeddedKafkaBroker} that all its releases have, on a cluster of {@code kr}. */
class BrokerOperations {
    private static final Duration ASSIGNMENT_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(20);

    private final KrCluster cluster;
    private final Set<String> topics;
    private final int partitions;
    private volatile Duration adminTimeout;

    BrokerOperations(KrCluster cluster, List<String> topics, KrEmbeddedKafka annotation) {
        this.cluster = cluster;
        this.topics = new CopyOnWriteArraySet<>(topics);
        this.partitions = annotation.partitions();
        this.adminTimeout = Duration.ofSeconds(annotation.adminTimeout());
    }

    public void setAdminTimeout(int seconds) {
        adminTimeout = Duration.ofSeconds(seconds);
    }

    /** Stops the cluster, as tests of an outage do. */
    public void destroy() {
        cluster.close();
    }

    public String getBrokersAsString() {
        return cluster.bootstrapServers();
    }

    public Set<String> getTopics() {
        return new HashSet<>(topics);
    }

    public int getPartitionsPerTopic() {
        return partitions;
    }

    public void addTopics(String... names) {
        addTopicsWithResults(names).forEach(BrokerOperations::requireCreated);
    }

    public void addTopics(NewTopic... added) {
        addTopicsWithResults(added).forEach((name, error) -> {
            // Spring's broker reports these two as wrong arguments.
            Throwable cause = error == null ? null : error.getCause();
            if (cause instanceof TopicExistsException) {
                throw new IllegalArgumentException("topic " + name + " already exists", cause);
            }
            if (cause instanceof InvalidReplicationFactorException) {
                throw new IllegalArgumentException("invalid replication factor: " + cause.getMessage(), cause);
            }
            requireCreated(name, error);
        });
    }

    private static void requireCreated(String name, Exception error) {
        if (error != null) {
            throw new KafkaException("cannot create topic " + name, error);
        }
    }

    public Map<String, Exception> addTopicsWithResults(String... names) {
        return addTopicsWithResults(newTopics(names));
    }

    public Map<String, Exception> addTopicsWithResults(NewTopic... added) {
        Map<String, Exception> errors = new HashMap<>();
        doWithAdmin(admin -> admin.createTopics(List.of(added)).values().forEach((name, created) -> {
            topics.add(name);
            try {
                created.toCompletionStage().toCompletableFuture().join();
                errors.put(name, null);
            } catch (CompletionException error) {
                errors.put(name, new ExecutionException(error.getCause()));
            }
        }));
        return errors;
    }

    public void doWithAdmin(java.util.function.Consumer<AdminClient> work) {
        doWithAdminFunction(admin -> {
            work.accept(admin);
            return null;
        });
    }

    public <T> T doWithAdminFunction(Function<AdminClient, T> work) {
        Map<String, Object> config = cluster.config();
        config.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) adminTimeout.toMillis());
        config.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) adminTimeout.toMillis());
        try (AdminClient admin = AdminClient.create(config)) {
            return work.apply(admin);
        }
    }

    private NewTopic[] newTopics(String... names) {
        return Arrays.stream(names).distinct().map(name -> new NewTopic(name, Optional.of(partitions), Optional.empty()))
            .toArray(NewTopic[]::new);
    }

    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd, String... names) {
        List<String> missing = new ArrayList<>(List.of(names));
        missing.removeAll(topics);
        if (!missing.isEmpty()) {
            // Tests compare this text with Spring's.
            throw new IllegalStateException("topic(s):'" + missing + "' are not in embedded topic list");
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

    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... names) {
        consumeFromEmbeddedTopics(consumer, false, names);
    }

    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean seekToEnd, String name) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, name);
    }

    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String name) {
        consumeFromEmbeddedTopics(consumer, false, name);
    }

    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, topics.toArray(String[]::new));
    }

    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
        consumeFromAllEmbeddedTopics(consumer, false);
    }
}
