import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Applications for the suite `client_findings`: `BOOTSTRAP mistakes|ordinary`. Each mistake has its name as client id.
 * The topic `filled` has records, and `small` rejects those above 1000 bytes.
 */
final class Findings {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final long ORDINARY_MS = 40_000;
    private static String bootstrap;

    private interface Application {
        void run() throws Exception;
    }

    public static void main(String[] args) throws Exception {
        bootstrap = args[0];
        List<Callable<Void>> tasks = new ArrayList<>();
        for (Application application : args[1].equals("mistakes") ? mistakes() : ordinary()) {
            tasks.add(() -> {
                application.run();
                return null;
            });
        }
        var threads = Executors.newCachedThreadPool();
        try {
            for (var result : threads.invokeAll(tasks)) {
                result.get();
            }
        } finally {
            threads.shutdown();
        }
    }

    private static List<Application> mistakes() {
        return List.of(
                () -> {
                    for (int number = 0; number < 30; number++) {
                        send(Map.of(), "out", "x", 1, 0);
                    }
                },
                () -> send(Map.of("client.id", "no-acks", "acks", "0"), "out", "x", 3, 0),
                () -> send(Map.of("client.id", "no-idempotence", "enable.idempotence", false), "out", "x", 3, 0),
                () -> send(Map.of("client.id", "repeated-error"), "small", "x".repeat(2000), 8, 0),
                () -> commitEachRecord("commit-per-record", true),
                () -> commitEachRecord("commit-per-record/whole-poll", false),
                () -> processSlowly("classic"),
                () -> processSlowly("consumer"),
                () -> {
                    try (var consumer = consumer(Map.of("client.id", "metadata-flood"))) {
                        for (int number = 0; number < 200; number++) {
                            consumer.listTopics();
                        }
                    }
                });
    }

    private static List<Application> ordinary() {
        List<Application> all = new ArrayList<>();
        all.add(() -> send(Map.of(), "trickle", "x", 10, 3_500));
        all.add(() -> send(Map.of(), "out", "x", 2_000, 0));
        all.add(() -> consume(Map.of("group.id", "batches"), "out", 0));
        for (String protocol : List.of("classic", "consumer")) {
            for (int number = 0; number < 5; number++) {
                long delayMs = 3_000L * number;
                all.add(() -> consume(Map.of("group.id", protocol, "group.protocol", protocol), "trickle", delayMs));
            }
        }
        all.add(Findings::copyInTransactions);
        return all;
    }

    private static void send(Map<String, Object> settings, String topic, String value, int count, long pauseMs) throws Exception {
        try (var producer = producer(settings)) {
            for (int number = 0; number < count; number++) {
                producer.send(new ProducerRecord<>(topic, "key-" + number, value));
                producer.flush();
                Thread.sleep(pauseMs);
            }
        }
    }

    private static void commitEachRecord(String name, boolean withOffset) {
        try (var consumer = consumer(Map.of("client.id", name, "group.id", name, "enable.auto.commit", false))) {
            consumer.subscribe(List.of("filled"));
            for (int count = 0; count < 100; ) {
                for (var record : consumer.poll(POLL)) {
                    count++;
                    if (withOffset) {
                        var partition = new TopicPartition(record.topic(), record.partition());
                        consumer.commitSync(Map.of(partition, new OffsetAndMetadata(record.offset() + 1)));
                    } else {
                        consumer.commitSync();
                    }
                }
            }
        }
    }

    private static void processSlowly(String protocol) throws Exception {
        String name = "rebalance-loop/" + protocol;
        try (var consumer = consumer(Map.of("client.id", name, "group.id", name, "group.protocol", protocol,
                "max.poll.interval.ms", 1_000, "max.poll.records", 1))) {
            consumer.subscribe(List.of("filled"));
            for (int count = 0; count < 6; ) {
                if (!consumer.poll(POLL).isEmpty()) {
                    count++;
                    Thread.sleep(3_000);
                }
            }
        }
    }

    /** Members that start later also end earlier. */
    private static void consume(Map<String, Object> settings, String topic, long delayMs) throws Exception {
        try (var consumer = consumer(settings)) {
            Thread.sleep(delayMs);
            consumer.subscribe(List.of(topic));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(POLL);
            }
            long end = System.currentTimeMillis() + ORDINARY_MS - 2 * delayMs;
            while (System.currentTimeMillis() < end) {
                consumer.poll(POLL);
            }
        }
    }

    private static void copyInTransactions() {
        try (var consumer = consumer(Map.of("group.id", "copy", "enable.auto.commit", false, "max.poll.records", 1));
                var producer = producer(Map.of("transactional.id", "copy"))) {
            producer.initTransactions();
            consumer.subscribe(List.of("filled"));
            for (int count = 0; count < 100; ) {
                for (var record : consumer.poll(POLL)) {
                    count++;
                    producer.beginTransaction();
                    producer.send(new ProducerRecord<>("out", record.value()));
                    var partition = new TopicPartition(record.topic(), record.partition());
                    var offsets = Map.of(partition, new OffsetAndMetadata(record.offset() + 1));
                    producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                    producer.commitTransaction();
                }
            }
        }
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", bootstrap);
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> consumer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest"));
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }
}
