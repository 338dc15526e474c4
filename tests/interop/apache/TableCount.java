import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * Counts the keys of each value in a table. With topology optimization, its source topic is also its changelog. Ends after the
 * first count.
 *
 * <p>Arguments: bootstrap servers, application id, source topic, state directory, group protocol, topology optimization.
 */
public final class TableCount {
    public static void main(String[] args) throws InterruptedException {
        Properties config = new Properties();
        config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
        config.put(StreamsConfig.APPLICATION_ID_CONFIG, args[1]);
        config.put(StreamsConfig.STATE_DIR_CONFIG, args[3]);
        config.put("group.protocol", args[4]);
        config.put(StreamsConfig.TOPOLOGY_OPTIMIZATION_CONFIG, args[5]);
        config.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 200);

        CountDownLatch counted = new CountDownLatch(1);
        StreamsBuilder builder = new StreamsBuilder();
        builder.table(args[2], Consumed.with(Serdes.String(), Serdes.String()), Materialized.as("rows"))
                .groupBy((key, value) -> KeyValue.pair(value, key), Grouped.with("values", Serdes.String(), Serdes.String()))
                .count(Materialized.as("counts"))
                .toStream()
                .foreach((value, count) -> counted.countDown());

        KafkaStreams streams = new KafkaStreams(builder.build(config), config);
        streams.start();
        counted.await();
        streams.close(new KafkaStreams.CloseOptions().leaveGroup(true).timeout(Duration.ofSeconds(20)));
    }
}
