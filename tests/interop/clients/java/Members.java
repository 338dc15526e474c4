import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Members of a consumer group for the suite `group_members`: `BOOTSTRAP PREFIX PROTOCOL NAME COUNT`.
 * tests/interop/README.md describes the output.
 */
final class Members {
    public static void main(String[] args) {
        List<Member> members = new ArrayList<>();
        for (int number = 0; number < Integer.parseInt(args[4]); number++) {
            members.add(new Member(args[0], args[1], args[2], args[3] + "-" + number));
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            members.forEach(Member::end);
            members.forEach(Member::join);
        }));
        members.forEach(Member::start);
    }

    private static final class Member {
        private final String name;
        private final Thread thread = new Thread(this::run);
        private final KafkaConsumer<String, String> consumer;
        private final String topic;
        /** First and last offset of the records of each partition that were read and not committed. */
        private final Map<TopicPartition, long[]> uncommitted = new HashMap<>();

        private Member(String bootstrap, String prefix, String protocol, String name) {
            this.name = name;
            topic = prefix + "-records";
            Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", prefix + "-members",
                    "client.id", name, "auto.offset.reset", "earliest", "enable.auto.commit", false));
            if (protocol.equals("consumer")) {
                settings.put("group.protocol", protocol);
            } else {
                settings.put("session.timeout.ms", 15_000);
            }
            consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        }

        private void start() {
            thread.start();
        }

        private void end() {
            consumer.wakeup();
        }

        private void join() {
            try {
                thread.join();
            } catch (InterruptedException ended) {
                Thread.currentThread().interrupt();
            }
        }

        private void run() {
            try (consumer) {
                consumer.subscribe(List.of(topic), new Owner());
                while (true) {
                    consumer.poll(Duration.ofSeconds(1)).forEach(record -> {
                        TopicPartition place = new TopicPartition(record.topic(), record.partition());
                        uncommitted.computeIfAbsent(place, first -> new long[] {record.offset(), 0})[1] = record.offset();
                    });
                    commit();
                }
            } catch (WakeupException ended) {
                // The consumer leaves the group when it is closed.
            }
        }

        private void commit() {
            if (uncommitted.isEmpty()) {
                return;
            }
            try {
                consumer.commitSync();
            } catch (WakeupException ended) {
                throw ended;
            } catch (KafkaException refused) {
                // A rebalance is in progress. Partitions that this member keeps are committed later.
                System.err.println(name + ": " + refused);
                return;
            }
            uncommitted.forEach((place, read) -> print("read", place, read[0] + " " + read[1]));
            uncommitted.clear();
        }

        private void print(String event, TopicPartition place, Object detail) {
            System.out.println(event + " " + name + " " + place.partition() + " " + detail);
        }

        private final class Owner implements ConsumerRebalanceListener {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                partitions.forEach(place -> print("own", place, now()));
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                commit();
                onPartitionsLost(partitions);
            }

            @Override
            public void onPartitionsLost(Collection<TopicPartition> partitions) {
                uncommitted.keySet().removeAll(partitions);
                partitions.forEach(place -> print("lose", place, now()));
            }

            private long now() {
                Instant now = Instant.now();
                return now.getEpochSecond() * 1_000_000 + now.getNano() / 1000;
            }
        }
    }
}
