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
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import kr.kafka.KrCluster;
import kr.kafka.KrException;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.PropertyResolver;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/** The cluster of one {@link KrEmbeddedKafka}, with the broker object and the properties that Spring's would have. */
final class EmbeddedCluster {
    static final String BOOT_PROPERTY = "spring.kafka.bootstrap-servers";
    private static final String BROKERS_PROPERTY = "spring.embedded.kafka.brokers";
    private static final String BROKER_TYPE = "org.springframework.kafka.test.EmbeddedKafkaBroker";
    private static final String MINIMUM = "@KrEmbeddedKafka needs Spring Boot 3.0 (Spring Framework 6.0) or later";
    /** Ports of the running clusters of this JVM. */
    private static final Set<String> PORTS = ConcurrentHashMap.newKeySet();

    final KrCluster cluster;
    /** The {@code EmbeddedKafkaBroker}, or null without spring-kafka-test. */
    final Object broker;
    /** Properties with the addresses of the brokers. */
    final Map<String, String> addresses = new HashMap<>();

    EmbeddedCluster(KrEmbeddedKafka annotation, PropertyResolver placeholders, ResourceLoader resources) {
        if (!isPresent("org.springframework.aot.AotDetector")) {
            if (isPresent(BROKER_TYPE)) {
                throw new IllegalStateException(MINIMUM + "; with older releases, use @KrKafka or KrCluster.start()");
            }
            warn(MINIMUM);
        }
        List<String> topics = Arrays.stream(annotation.topics()).map(placeholders::resolvePlaceholders).collect(Collectors.toList());
        cluster = start(annotation, topics, brokerProperties(annotation, placeholders, resources));
        PORTS.addAll(ports());
        broker = isPresent(BROKER_TYPE) ? broker(topics, annotation) : null;
        String own = annotation.bootstrapServersProperty();
        String usual = System.getProperty(BROKERS_PROPERTY + ".property", BOOT_PROPERTY);
        addresses.put(own.isEmpty() ? usual : own, cluster.bootstrapServers());
        addresses.put(BROKERS_PROPERTY, cluster.bootstrapServers());
    }

    /** Returns the annotation of a test with a context, or null. Spring calls this for all tests, whatever its release. */
    static KrEmbeddedKafka annotationOf(Class<?> test) {
        return isPresent("org.springframework.test.context.TestContextAnnotationUtils")
            ? TestContextAnnotationUtils.findMergedAnnotation(test, KrEmbeddedKafka.class)
            : AnnotatedElementUtils.findMergedAnnotation(test, KrEmbeddedKafka.class);
    }

    /** Deletes the cluster, and restores the system properties. */
    void close() {
        SystemProperties.restoreAfterCluster(this);
        cluster.close();
        PORTS.removeAll(ports());
    }

    private List<String> ports() {
        return List.of(cluster.bootstrapServers().replaceAll("[^,]*:", "").split(","));
    }

    private Object broker(List<String> topics, KrEmbeddedKafka annotation) {
        Class<?> type = ClassUtils.resolveClassName(BROKER_TYPE, EmbeddedCluster.class.getClassLoader());
        if (type.isInterface()) {
            return new KrEmbeddedBroker(cluster, topics, annotation);
        }
        return BrokerSubclass.of(type, new BrokerOperations(cluster, topics, annotation));
    }

    /** Starts the cluster. Ports in broker properties are a preference, and those in {@code ports} are required. */
    private static KrCluster start(KrEmbeddedKafka annotation, List<String> topics, Map<String, String> properties) {
        try {
            return KrCluster.start(options(annotation, topics, properties));
        } catch (KrException failure) {
            boolean requiresPorts = Arrays.stream(annotation.ports()).anyMatch(port -> port != 0);
            boolean prefersPorts = properties.containsKey("port") || properties.containsKey("listeners");
            if (requiresPorts || !prefersPorts) {
                throw failure;
            }

            // A check before the start would race with parallel forks. A failure with another cause happens again here.
            Map<String, String> withFreePorts = new HashMap<>(properties);
            useFreePorts(withFreePorts);
            KrCluster cluster = KrCluster.start(options(annotation, topics, withFreePorts));
            warn("the cluster uses free ports, because with those of the broker properties " + failure.getMessage());
            return cluster;
        }
    }

    private static void useFreePorts(Map<String, String> properties) {
        properties.remove("port");
        properties.remove("advertised.listeners");
        properties.computeIfPresent("listeners", (key, value) -> value.replaceAll(":\\d+\\s*(?=,|$)", ":0"));
    }

    private static String[] options(KrEmbeddedKafka annotation, List<String> topics, Map<String, String> brokerProperties) {
        Map<String, String> properties = new HashMap<>(brokerProperties);
        List<String> options = new ArrayList<>(List.of(annotation.args()));
        // Spring's defaults must not rule out a cluster that is given.
        boolean isGiven = System.getenv("KR_DEV_RUN") != null || options.stream().anyMatch(word -> word.startsWith("--snapshot"));
        if (!annotation.file().isEmpty()) {
            options.add("--file=" + annotation.file());
            isGiven = true;
        }
        if (!isGiven || annotation.count() != 1) {
            options.add("--nodes=" + annotation.count());
        }
        if (!isGiven) {
            properties.putIfAbsent("num.partitions", String.valueOf(annotation.partitions()));
        }
        if (!isGiven && !annotation.kraft()) {
            properties.putIfAbsent("kr.zookeeper.compatible", "true");
        }
        if (annotation.zookeeperPort() != 0 || annotation.zkConnectionTimeout() != 0 || annotation.zkSessionTimeout() != 0) {
            warn("the attributes for ZooKeeper are skipped: the cluster has none");
        }
        String ports = takePorts(annotation, properties);
        if (!ports.matches("[0,]*")) {
            options.add("--port=" + ports);
        }
        topics.forEach(topic -> options.add("--topic=" + topic + ":" + annotation.partitions()));
        properties.forEach((key, value) -> options.add("--broker-property=" + key + "=" + value));
        return options.toArray(String[]::new);
    }

    /** Returns the ports that the test asks for. Removes the properties that say no more than that. */
    private static String takePorts(KrEmbeddedKafka annotation, Map<String, String> properties) {
        String ports = Arrays.stream(annotation.ports()).mapToObj(String::valueOf).collect(Collectors.joining(","));
        // Spring's brokers have these listeners without a protocol map.
        String listeners = properties.getOrDefault("listeners", "").replaceAll(",?\\s*CONTROLLER://[^,]*", "");
        if (listeners.matches(",?(PLAINTEXT|EXTERNAL)://[^,]*:\\d+") && !properties.containsKey("advertised.listeners")) {
            properties.put("port", listeners.replaceAll(".*:", ""));
            properties.keySet().removeAll(Set.of("listeners", "inter.broker.listener.name"));
        } else if (listeners.contains("EXTERNAL://")) {
            properties.putIfAbsent("listener.security.protocol.map", "EXTERNAL:PLAINTEXT");
        }
        if (properties.containsKey("listeners")) {
            ports = listeners.replaceAll("^,?[^,]*:(\\d+).*", "$1");
        } else if (ports.matches("[0,]*")) {
            ports = properties.getOrDefault("port", "0");
        }
        properties.remove("port");
        // Spring keeps the contexts of earlier test classes open.
        if (Arrays.stream(ports.split(",")).anyMatch(PORTS::contains)) {
            warn("the cluster of an earlier test has port " + ports + ", so this one gets a free port; add @DirtiesContext there");
            useFreePorts(properties);
            return "0";
        }
        return ports;
    }

    private static Map<String, String> brokerProperties(
        KrEmbeddedKafka annotation, PropertyResolver placeholders, ResourceLoader resources) {
        Properties properties = new Properties();
        String location = placeholders.resolvePlaceholders(annotation.brokerPropertiesLocation());
        try {
            if (!location.isEmpty()) {
                PropertiesLoaderUtils.fillProperties(properties, resources.getResource(location));
            }
            for (String line : annotation.brokerProperties()) {
                properties.load(new StringReader(placeholders.resolvePlaceholders(line)));
            }
        } catch (IOException error) {
            throw new UncheckedIOException("cannot read the broker properties in " + location, error);
        }
        Map<String, String> resolved = new HashMap<>();
        properties.forEach((key, value) -> resolved.put((String) key, placeholders.resolvePlaceholders((String) value).strip()));
        return resolved;
    }

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, EmbeddedCluster.class.getClassLoader());
    }

    private static void warn(String message) {
        System.err.println("warning: " + message);
    }
}
