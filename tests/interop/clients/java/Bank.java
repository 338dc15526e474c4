import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The bank of the suite `bank`: `move BOOTSTRAP PREFIX NAME` books orders as entries in transactions, `read BOOTSTRAP PREFIX`
 * prints the committed entries.
 */
final class Bank {
    /** One in this many transactions is aborted and retried. */
    private static final int ABORTED = 8;

    private final String bootstrap;
    private final String orders;
    private final String entries;
    private final String group;

    private Bank(String bootstrap, String prefix) {
        this.bootstrap = bootstrap;
        orders = prefix + "-orders";
        entries = prefix + "-entries";
        group = prefix + "-tellers";
    }

    public static void main(String[] args) {
        Bank bank = new Bank(args[1], args[2]);
        if (args[0].equals("read")) {
            bank.read();
        }
        while (true) {
            try {
                bank.move(args[3]);
            } catch (KafkaException failure) {
                // The next producer with this transactional id ends the transaction, whatever its state.
                System.err.println(failure);
            }
        }
    }

    private void move(String teller) {
        Map<String, Object> settings = Map.of("transactional.id", teller, "transaction.timeout.ms", 10_000);
        try (KafkaConsumer<String, String> consumer = consumer(Map.of("group.id", group, "max.poll.records", 20));
                KafkaProducer<String, String> producer = producer(settings)) {
            producer.initTransactions();
            consumer.subscribe(List.of(orders));
            for (int number = 1; ; ) {
                ConsumerRecords<String, String> polled = consumer.poll(Duration.ofMillis(200));
                if (polled.isEmpty()) {
                    continue;
                }
                producer.beginTransaction();
                polled.forEach(order -> book(producer, order.value().split(" ")));
                producer.sendOffsetsToTransaction(next(polled), consumer.groupMetadata());
                if (number++ % ABORTED == 0) {
                    producer.abortTransaction();
                    polled.partitions().forEach(place -> consumer.seek(place, polled.records(place).get(0).offset()));
                } else {
                    producer.commitTransaction();
                }
            }
        }
    }

    /** Books an order: its id, the account that pays, the account that is paid, the amount. */
    private void book(KafkaProducer<String, String> producer, String[] order) {
        producer.send(new ProducerRecord<>(entries, order[1], order[0] + " -" + order[3]));
        producer.send(new ProducerRecord<>(entries, order[2], order[0] + " " + order[3]));
    }

    private static Map<TopicPartition, OffsetAndMetadata> next(ConsumerRecords<String, String> polled) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (ConsumerRecord<String, String> order : polled) {
            offsets.put(new TopicPartition(order.topic(), order.partition()), new OffsetAndMetadata(order.offset() + 1));
        }
        return offsets;
    }

    private void read() {
        try (KafkaConsumer<String, String> consumer = consumer(Map.of())) {
            consumer.assign(consumer.partitionsFor(entries).stream()
                    .map(place -> new TopicPartition(place.topic(), place.partition())).toList());
            while (true) {
                for (ConsumerRecord<String, String> entry : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println(entry.key() + " " + entry.value());
                }
                System.out.flush();
            }
        }
    }

    private KafkaConsumer<String, String> consumer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", bootstrap);
        all.put("isolation.level", "read_committed");
        all.put("auto.offset.reset", "earliest");
        all.put("enable.auto.commit", false);
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    private KafkaProducer<String, String> producer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.put("bootstrap.servers", bootstrap);
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }
}
