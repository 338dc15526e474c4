import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import kr.kafka.KrCluster;
import kr.kafka.KrKafka;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Uses the JUnit extension on Windows. */
@KrKafka
class LedgerTest {
    @Test
    void acknowledgedRecordsSurviveAKillAndARestart(KrCluster kafka) throws Exception {
        String topic = kafka.topic();
        var acknowledged = new TreeMap<Long, String>();
        try (var producer = new KafkaProducer<>(kafka.config(), new StringSerializer(), new StringSerializer())) {
            for (String command : List.of("dev kill @leader:" + topic + "-0", "dev heal", "dev restart --wait")) {
                for (int index = 0; index < 100; index++) {
                    String value = index + " before " + command;
                    acknowledged.put(producer.send(new ProducerRecord<>(topic, value)).get().offset(), value);
                }
                kafka.kr(command);
            }
        }

        var found = new TreeMap<Long, String>();
        try (var consumer = new KafkaConsumer<>(kafka.config(), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            consumer.seekToBeginning(consumer.assignment());
            for (int poll = 0; poll < 60 && found.size() < acknowledged.size(); poll++) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> found.put(record.offset(), record.value()));
            }
        }
        assertEquals(300, found.size());
        assertEquals(acknowledged, found);
    }

    @Test
    void argumentsKeepTheirQuotesAndBackslashes(KrCluster kafka) {
        for (String key : List.of("{\"id\":7}", "\"a b\"", "a \\\" b\\")) {
            String topic = kafka.topic();
            kafka.krWithInput("value", "produce", topic, "--key", key);
            assertEquals(key, kafka.kr("consume", topic, "--format", "%k").strip());
        }
    }

    /** Keeps a cluster until this process is killed. */
    public static void main(String[] arguments) throws Exception {
        try (var kafka = KrCluster.start()) {
            System.out.println("started " + kafka.bootstrapServers());
            System.in.read();
        }
    }
}
