import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Every call of Apache Kafka's producer and consumer; those of its admin client are in the files beside this one. */
final class Main {
    static final int PARTITIONS = 3;
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final List<String> ACKS = List.of("all", "1", "0");
    private static final int COMPRESSED = CODECS.size() * ACKS.size();
    private static final int COUNT = COMPRESSED + 12;
    private static final String VALUE = "twenty bytes of value".repeat(10);
    /** Time of the record with headers. The tombstone is one second later. */
    private static final long STARTED = System.currentTimeMillis() - 60_000;

    final String bootstrap;
    final String prefix;
    final String orders;
    final String group;
    final Admin admin;

    private Main(String bootstrap, String prefix) {
        this.bootstrap = bootstrap;
        this.prefix = prefix;
        orders = prefix + "-orders";
        group = prefix + "-readers";
        admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    public static void main(String[] args) {
        Main main = new Main(args[0], args[1]);
        Administration administration = new Administration(main);
        Steps steps = new Steps().add("create-topics", administration::createTopics);
        main.addRecords(steps);
        administration.addTo(steps);
        new Refused(main).addTo(steps);
        new Newer(main).addTo(steps);
        steps.add("delete-topics", administration::deleteTopics).run();
        System.exit(0);
    }

    private void addRecords(Steps steps) {
        steps.add("produce-codecs", () -> {
                for (String codec : CODECS) {
                    for (String acks : ACKS) {
                        var record = new ProducerRecord<>(orders, 0, codec + "/" + acks, VALUE);
                        produce(Map.of("compression.type", codec, "acks", acks), List.of(record));
                    }
                }
            })
            .add("produce-idempotent", () -> {
                var numbered = IntStream.range(0, 10).mapToObj(n -> new ProducerRecord<>(orders, 1, "" + n, VALUE)).toList();
                List<Long> offsets = produce(Map.of("enable.idempotence", true), numbered);
                Steps.equal(IntStream.range(0, 10).mapToObj(Long::valueOf).toList(), offsets, "offsets");
            })
            .add("produce-headers", () -> {
                var headers = new ProducerRecord<>(orders, 2, STARTED, "headers", VALUE);
                headers.headers().add("trace", new byte[] {0, 1}).add("empty", new byte[0]);
                produce(Map.of(), List.of(headers, new ProducerRecord<>(orders, 2, STARTED + 1000, "deleted", (String) null)));
            })
            .add("consume-assigned", this::consumeAssigned)
            .add("list-offsets", this::listOffsets)
            .add("consume-group", this::consumeGroup)
            .add("consume-pattern", () -> {
                try (Consumer<String, String> consumer = consumer(Map.of("group.id", prefix + "-pattern"))) {
                    consumer.subscribe(Pattern.compile("^" + prefix + "-ord.*"));
                    Steps.equal(COUNT, read(consumer, COUNT).size(), "records");
                }
            });
    }

    /** Writes records and returns their offsets. */
    private List<Long> produce(Map<String, Object> settings, List<ProducerRecord<String, String>> records) throws Exception {
        try (Producer<String, String> producer = producer(settings)) {
            List<Future<RecordMetadata>> sent = records.stream().map(producer::send).toList();
            List<Long> offsets = new ArrayList<>();
            for (Future<RecordMetadata> future : sent) {
                offsets.add(future.get().offset());
            }
            return offsets;
        }
    }

    Producer<String, String> producer(Map<String, Object> settings) {
        return new KafkaProducer<>(with(settings), new StringSerializer(), new StringSerializer());
    }

    Consumer<String, String> consumer(Map<String, Object> settings) {
        Map<String, Object> all = with(settings);
        all.putIfAbsent("auto.offset.reset", "earliest");
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    private Map<String, Object> with(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", bootstrap);
        return all;
    }

    static List<ConsumerRecord<String, String>> read(Consumer<String, String> consumer, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        long deadline = System.nanoTime() + 20_000_000_000L;
        while (records.size() < count) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("read " + records.size() + " of " + count + " records in 20 s");
            }
            consumer.poll(Duration.ofMillis(200)).forEach(records::add);
        }
        return records;
    }

    List<TopicPartition> places() {
        return IntStream.range(0, PARTITIONS).mapToObj(partition -> new TopicPartition(orders, partition)).toList();
    }

    private void consumeAssigned() {
        TreeSet<String> expected = new TreeSet<>();
        CODECS.forEach(codec -> ACKS.forEach(acks -> expected.add("0 " + codec + "/" + acks + "=" + VALUE)));
        IntStream.range(0, 10).forEach(number -> expected.add("1 " + number + "=" + VALUE));
        expected.addAll(List.of("2 headers=" + VALUE + " trace=\0\1 empty=", "2 deleted=null"));
        try (Consumer<String, String> consumer = consumer(Map.of())) {
            consumer.assign(places());
            TreeSet<String> found = new TreeSet<>();
            for (ConsumerRecord<String, String> record : read(consumer, COUNT)) {
                StringBuilder text = new StringBuilder(record.partition() + " " + record.key() + "=" + record.value());
                record.headers().forEach(header ->
                    text.append(' ').append(header.key()).append('=').append(new String(header.value(), StandardCharsets.UTF_8)));
                found.add(text.toString());
            }
            Steps.equal(expected, found, "records");
        }
    }

    private void listOffsets() {
        TopicPartition place = places().get(2);
        try (Consumer<String, String> consumer = consumer(Map.of())) {
            Steps.equal(Map.of(place, 0L), consumer.beginningOffsets(List.of(place)), "first offset");
            Steps.equal(Map.of(place, 2L), consumer.endOffsets(List.of(place)), "end offset");
            long offset = consumer.offsetsForTimes(Map.of(place, STARTED + 1)).get(place).offset();
            Steps.equal(1L, offset, "offset by time");
            consumer.assign(List.of(place));
            consumer.seek(place, offset);
            Steps.equal("deleted", read(consumer, 1).get(0).key(), "record found by time");
            Steps.equal(PARTITIONS, consumer.partitionsFor(orders).size(), "partitions");
            Steps.equal(true, consumer.listTopics().containsKey(orders), "the topic is listed");
        }
    }

    private void consumeGroup() throws Exception {
        Map<String, Object> settings = Map.of("group.id", group, "enable.auto.commit", false);
        try (Consumer<String, String> consumer = consumer(settings)) {
            consumer.subscribe(List.of(orders));
            Steps.equal(COUNT, read(consumer, COUNT).size(), "records");
            consumer.commitSync();
            var described = admin.describeConsumerGroups(List.of(group)).describedGroups().get(group).get();
            Steps.equal(PARTITIONS, described.members().iterator().next().assignment().topicPartitions().size(), "partitions");
        }
        try (Consumer<String, String> successor = consumer(settings)) {
            Map<TopicPartition, OffsetAndMetadata> committed = successor.committed(new java.util.HashSet<>(places()));
            List<Long> offsets = places().stream().map(place -> committed.get(place).offset()).toList();
            Steps.equal(List.of((long) COMPRESSED, 10L, 2L), offsets, "committed offsets");
        }
    }
}
