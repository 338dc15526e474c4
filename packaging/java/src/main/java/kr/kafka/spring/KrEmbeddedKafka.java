package kr.kafka.spring;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.core.annotation.AliasFor;

/**
 * Replaces {@code @EmbeddedKafka} in a test with a Spring context.
 *
 * <p>The context gets the properties {@code spring.kafka.bootstrap-servers} and {@code spring.embedded.kafka.brokers},
 * a {@link kr.kafka.KrCluster}, and the bean {@code embeddedKafka} if spring-kafka-test is on the class path.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
public @interface KrEmbeddedKafka {
    @AliasFor("count")
    int value() default 1;

    /** Number of brokers. The default also accepts the brokers of {@code kr dev run} or of a snapshot. */
    @AliasFor("value")
    int count() default 1;

    /** Number of partitions of each topic. */
    int partitions() default 2;

    /** Topics to create. Property placeholders are resolved. */
    String[] topics() default {};

    /** Properties of the brokers, as {@code KEY=VALUE}. Ports, listeners and log directories are skipped. */
    String[] brokerProperties() default {};

    /** Resource with more properties of the brokers, such as {@code classpath:broker.properties}. */
    String brokerPropertiesLocation() default "";

    /** Name of another property that receives the addresses of the brokers. */
    String bootstrapServersProperty() default "";

    /** Other options of {@code kr dev fixture start}, such as {@code --secure=scram} or {@code --schema-registry}. */
    String[] args() default {};
}
