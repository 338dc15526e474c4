package kr.kafka.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/** Starts the cluster of {@link KrEmbeddedKafka}, and adds its properties and beans to a context. */
final class KrContextCustomizer implements ContextCustomizer {
    private static final String CLUSTER_BEAN = "krCluster";
    private static final String EMBEDDED_BEAN = "krEmbeddedCluster";

    private final KrEmbeddedKafka annotation;

    private KrContextCustomizer(KrEmbeddedKafka annotation) {
        this.annotation = annotation;
    }

    /** Entry point in {@code spring.factories}. */
    static final class Factory implements ContextCustomizerFactory {
        @Override
        public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
            KrEmbeddedKafka annotation = EmbeddedCluster.annotationOf(test);
            return annotation == null ? null : new KrContextCustomizer(annotation);
        }
    }

    /** Returns the cluster in the context of an annotated test. */
    static EmbeddedCluster clusterOf(ApplicationContext context) {
        return context.getBean(EMBEDDED_BEAN, EmbeddedCluster.class);
    }

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
        EmbeddedCluster embedded = new EmbeddedCluster(annotation, context.getEnvironment(), context);
        // Beans may read the system properties while they are created.
        SystemProperties.set(configuration.getTestClass(), embedded);

        DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
        beans.registerSingleton(EMBEDDED_BEAN, embedded);
        beans.registerSingleton(CLUSTER_BEAN, embedded.cluster);
        // Beans are destroyed in reverse order, so clients close before the cluster.
        beans.registerDisposableBean(CLUSTER_BEAN, embedded::close);
        if (embedded.broker != null) {
            beans.registerSingleton("embeddedKafka", embedded.broker);
        }

        Map<String, Object> properties = new HashMap<>(embedded.addresses);
        Map<String, Object> ofClients = embedded.cluster.config();
        properties.put(EmbeddedCluster.BOOT_PROPERTY, ofClients.remove("bootstrap.servers"));
        ofClients.forEach((key, value) -> properties.put("spring.kafka.properties." + key, value));
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("kr-kafka", properties));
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
