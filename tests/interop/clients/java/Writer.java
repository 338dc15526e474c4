import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes each line of its input to a topic, and prints it when it is acknowledged. */
public class Writer {
    public static void main(String[] words) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", words[0], "enable.idempotence", words[2].equals("idempotent"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            var input = new BufferedReader(new InputStreamReader(System.in));
            for (String line; (line = input.readLine()) != null; ) {
                producer.send(new ProducerRecord<>(words[1], line)).get();
                System.out.println(line);
            }
        }
    }
}
