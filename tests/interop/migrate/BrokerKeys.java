// Prints the settings of a broker of Apache Kafka 3.9 for lib/kafka/data/broker-keys.tsv:
//
//   java -cp 'KAFKA_JARS/*' BrokerKeys.java > lib/kafka/data/broker-keys.tsv
import java.util.Map;
import java.util.TreeMap;
import kafka.server.DynamicBrokerConfig$;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;

public class BrokerKeys {
    public static void main(String[] args) {
        Map<String, String> updates = DynamicBrokerConfig$.MODULE$.dynamicConfigUpdateModes();
        for (ConfigDef.ConfigKey key : new TreeMap<>(KafkaConfig.configDef().configKeys()).values()) {
            String value = key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
            boolean isRange = key.validator instanceof ConfigDef.Range;
            boolean isChoice = key.validator instanceof ConfigDef.ValidString || key.validator instanceof ConfigDef.ValidList;
            String valid = isRange ? "range " + key.validator : isChoice ? "one of " + key.validator : "-";
            String update = updates.getOrDefault(key.name, "read-only");
            System.out.println(String.join("\t", key.name, key.type.name(), update, value == null ? "-" : value, valid));
        }
    }
}
