package kr.kafka.spring;

import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Optional;
import kr.kafka.KrCluster;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.util.ReflectionUtils;

/**
 * Runs the cluster of {@link KrEmbeddedKafka} for a test class without a Spring context. For a class with a context, it
 * also sets and restores the system properties, because {@code @TestExecutionListeners} can remove {@link KrTestListener}.
 */
final class KrEmbeddedExtension
    implements ExecutionCondition, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(KrEmbeddedExtension.class);
    private static final String STARTED = "started";

    /** Starts the cluster. No other callback comes before all initializers of a test class. */
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (context.getTestMethod().isEmpty() && !hasSpringContext(context)) {
            KrEmbeddedKafka annotation =
                AnnotatedElementUtils.findMergedAnnotation(context.getRequiredTestClass(), KrEmbeddedKafka.class);
            if (annotation != null) {
                EmbeddedCluster embedded = new EmbeddedCluster(annotation, new StandardEnvironment(), new DefaultResourceLoader());
                context.getStore(NAMESPACE).put(STARTED, embedded);
                SystemProperties.set(context.getRequiredTestClass(), embedded);
            }
        }
        started(context).map(embedded -> embedded.broker).ifPresent(KrEmbeddedExtension::publish);
        return ConditionEvaluationResult.enabled("@KrEmbeddedKafka disables no test");
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        started(context).ifPresent(embedded -> embedded.cluster.beginTest());

        Class<?> test = context.getRequiredTestClass();
        if (hasSpringContext(context) && EmbeddedCluster.annotationOf(test) != null) {
            SystemProperties.set(test, KrContextCustomizer.clusterOf(SpringExtension.getApplicationContext(context)));
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        started(context).ifPresent(embedded -> embedded.cluster.endTest(context.getExecutionException().isPresent()));
    }

    @Override
    public void afterAll(ExtensionContext context) {
        SystemProperties.restoreAfterClass(context.getRequiredTestClass());

        EmbeddedCluster own = context.getStore(NAMESPACE).remove(STARTED, EmbeddedCluster.class);
        if (own != null) {
            own.close();
            if (own.broker != null) {
                publish(started(context).map(outer -> outer.broker).orElse(null));
            }
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return resolveParameter(parameter, context) != null;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        Optional<Object> offered = started(context).map(embedded -> type == KrCluster.class ? embedded.cluster : embedded.broker);
        return offered.filter(value -> type != Object.class && type.isInstance(value)).orElse(null);
    }

    /** Returns the cluster of the class, or of one around it. */
    private static Optional<EmbeddedCluster> started(ExtensionContext context) {
        return Optional.ofNullable(context.getStore(NAMESPACE).get(STARTED, EmbeddedCluster.class));
    }

    private static boolean hasSpringContext(ExtensionContext context) {
        return AnnotationSupport.findRepeatableAnnotations(context.getElement(), ExtendWith.class).stream()
            .flatMap(extensions -> Arrays.stream(extensions.value())).anyMatch(SpringExtension.class::isAssignableFrom)
            || context.getParent().filter(KrEmbeddedExtension::hasSpringContext).isPresent();
    }

    /** Makes {@code EmbeddedKafkaCondition.getBroker()} return a broker on this thread. Spring has no setter for that. */
    @SuppressWarnings("unchecked")
    private static void publish(Object broker) {
        Field field = ReflectionUtils.findField(EmbeddedKafkaCondition.class, null, ThreadLocal.class);
        if (field == null) {
            System.err.println("warning: EmbeddedKafkaCondition.getBroker() does not work here; take the broker as a parameter");
            return;
        }
        ReflectionUtils.makeAccessible(field);
        ((ThreadLocal<Object>) ReflectionUtils.getField(field, null)).set(broker);
    }
}
