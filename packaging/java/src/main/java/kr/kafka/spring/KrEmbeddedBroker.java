package kr.kafka.spring;

import java.util.List;
import java.util.Map;
import kr.kafka.KrCluster;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

/** The broker from spring-kafka 3.1 on, where its type is an interface. */
final class KrEmbeddedBroker extends BrokerOperations implements EmbeddedKafkaBroker {
    KrEmbeddedBroker(KrCluster cluster, List<String> topics, KrEmbeddedKafka annotation) {
        super(cluster, topics, annotation);
    }

    @Override
    public EmbeddedKafkaBroker adminTimeout(int seconds) {
        setAdminTimeout(seconds);
        return this;
    }

    @Override
    public EmbeddedKafkaBroker kafkaPorts(int... ports) {
        throw new UnsupportedOperationException("the cluster has started; set ports in @KrEmbeddedKafka");
    }

    @Override
    public EmbeddedKafkaBroker brokerProperties(Map<String, String> properties) {
        throw new UnsupportedOperationException("the cluster has started; set brokerProperties in @KrEmbeddedKafka");
    }

    @Override
    public EmbeddedKafkaBroker brokerListProperty(String name) {
        throw new UnsupportedOperationException("the cluster has started; set bootstrapServersProperty in @KrEmbeddedKafka");
    }
}
