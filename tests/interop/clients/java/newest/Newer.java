import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.ShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Calls that the older release does not have. */
final class Newer {
    private final Main main;

    Newer(Main main) {
        this.main = main;
    }

    void addTo(Steps steps) {
        steps.add("list-groups-of-every-type", () -> main.admin.listGroups().all().get())
            .add("list-config-resources", () -> main.admin.listConfigResources().all().get())
            .add("share-groups", () -> {
                Map<String, Object> settings = Map.of("bootstrap.servers", main.bootstrap, "group.id", main.prefix + "-share");
                StringDeserializer text = new StringDeserializer();
                try (ShareConsumer<String, String> consumer = new KafkaShareConsumer<>(settings, text, text)) {
                    consumer.subscribe(List.of(main.orders));
                    // A new share group reads only records that are written after it starts.
                    consumer.poll(Duration.ofSeconds(5));
                }
            });
    }
}
