package kr.kafka.spring;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import kr.kafka.KrCluster;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/** Starts the cluster of {@link KrEmbeddedKafka}, and adds its properties and beans to a context. */
final class KrContextCustomizer implements ContextCustomizer {
    static final String CLUSTER_BEAN = "krCluster";

    /** Broker properties that the cluster chooses itself, so that tests can run in parallel. */
    private static final Set<String> SKIPPED = Set.of("port", "listeners", "advertised.listeners", "log.dir", "log.dirs");

    private final KrEmbeddedKafka annotation;

    private KrContextCustomizer(KrEmbeddedKafka annotation) {
        this.annotation = annotation;
    }

    /** Entry point in {@code spring.factories}. */
    static final class Factory implements ContextCustomizerFactory {
        @Override
        public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
            KrEmbeddedKafka annotation = TestContextAnnotationUtils.findMergedAnnotation(test, KrEmbeddedKafka.class);
            return annotation == null ? null : new KrContextCustomizer(annotation);
        }
    }

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
        List<String> topics =
            Arrays.stream(annotation.topics()).map(context.getEnvironment()::resolvePlaceholders).collect(Collectors.toList());
        KrCluster cluster = KrCluster.start(options(topics, context));
        DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
        beans.registerSingleton(CLUSTER_BEAN, cluster);
        // Beans are destroyed in reverse order, so clients close before the cluster.
        beans.registerDisposableBean(CLUSTER_BEAN, cluster::close);
        if (ClassUtils.isPresent("org.springframework.kafka.test.EmbeddedKafkaBroker", context.getClassLoader())) {
            beans.registerSingleton("embeddedKafka", new KrEmbeddedBroker(cluster, topics, annotation.partitions()));
        }
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("kr-kafka", properties(cluster)));
    }

    private Map<String, Object> properties(KrCluster cluster) {
        Map<String, Object> properties = new HashMap<>();
        Map<String, Object> ofClients = cluster.config();
        Object servers = ofClients.remove("bootstrap.servers");
        ofClients.forEach((key, value) -> properties.put("spring.kafka.properties." + key, value));
        properties.put("spring.kafka.bootstrap-servers", servers);
        properties.put("spring.embedded.kafka.brokers", servers);
        if (!annotation.bootstrapServersProperty().isEmpty()) {
            properties.put(annotation.bootstrapServersProperty(), servers);
        }
        return properties;
    }

    private String[] options(List<String> topics, ConfigurableApplicationContext context) {
        List<String> options = new ArrayList<>(List.of(annotation.args()));
        // Spring's defaults must not rule out a cluster that is given.
        boolean isGiven = System.getenv("KR_DEV_RUN") != null || options.stream().anyMatch(word -> word.startsWith("--snapshot"));
        if (!isGiven || annotation.count() != 1) {
            options.add("--nodes=" + annotation.count());
        }
        if (!isGiven) {
            options.add("--set=num.partitions=" + annotation.partitions());
        }
        topics.forEach(topic -> options.add("--topic=" + topic + ":" + annotation.partitions()));
        brokerProperties(context).forEach((key, value) -> {
            if (SKIPPED.contains(key)) {
                System.err.println("warning: broker property " + key + " is skipped: kr chooses ports and directories");
            } else {
                options.add("--set=" + key + "=" + context.getEnvironment().resolvePlaceholders((String) value));
            }
        });
        return options.toArray(String[]::new);
    }

    private Properties brokerProperties(ConfigurableApplicationContext context) {
        Properties properties = new Properties();
        String location = context.getEnvironment().resolvePlaceholders(annotation.brokerPropertiesLocation());
        try {
            if (!location.isEmpty()) {
                PropertiesLoaderUtils.fillProperties(properties, context.getResource(location));
            }
            for (String line : annotation.brokerProperties()) {
                properties.load(new StringReader(context.getEnvironment().resolvePlaceholders(line)));
            }
        } catch (IOException error) {
            throw new UncheckedIOException("cannot read the broker properties in " + location, error);
        }
        return properties;
    }

    /** Tests with equal annotations share a context and its cluster. */
    @Override
    public boolean equals(Object other) {
        return other instanceof KrContextCustomizer && annotation.equals(((KrContextCustomizer) other).annotation);
    }

    @Override
    public int hashCode() {
        return annotation.hashCode();
    }
}
