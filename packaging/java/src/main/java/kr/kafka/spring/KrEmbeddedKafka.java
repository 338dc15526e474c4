package kr.kafka.spring;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;

/**
 * Replaces {@code @EmbeddedKafka}, from Spring Boot 3.0 on.
 *
 * <p>A context gets the properties {@code spring.kafka.bootstrap-servers} and {@code spring.embedded.kafka.brokers},
 * a {@link kr.kafka.KrCluster}, and the bean {@code embeddedKafka} if spring-kafka-test is on the class path. A test
 * without a context receives the cluster and the broker as parameters.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(KrEmbeddedExtension.class)
public @interface KrEmbeddedKafka {
    @AliasFor("count")
    int value() default 1;

    /** Number of brokers. The default also accepts the brokers of {@code kr dev run} or of a snapshot. */
    @AliasFor("value")
    int count() default 1;

    /** Port of each broker; 0 selects a free one. The test fails if another program has the port. */
    int[] ports() default {0};

    /** Number of partitions of each topic. */
    int partitions() default 2;

    /** Topics to create. Property placeholders are resolved. */
    String[] topics() default {};

    /**
     * Properties of the brokers, as {@code KEY=VALUE}. Unknown ones, ids and directories are skipped with a warning. If a
     * port in {@code listeners} or {@code port} is in use, the cluster warns and takes a free one.
     */
    String[] brokerProperties() default {};

    /** Resource with more properties of the brokers, such as {@code classpath:broker.properties}. */
    String brokerPropertiesLocation() default "";

    /** Name of another property that receives the addresses of the brokers. */
    String bootstrapServersProperty() default "";

    /** Timeout of {@code addTopics}, in seconds. */
    int adminTimeout() default 10;

    /** With false, brokers report a topic that is being created as in ZooKeeper mode. The cluster always uses KRaft. */
    boolean kraft() default true;

    /** Accepted with both values: {@code kr dev stop} shuts a broker down in a controlled way, and {@code kr dev kill} does not. */
    boolean controlledShutdown() default false;

    /** Skipped with a warning. */
    int zookeeperPort() default 0;

    /** Skipped with a warning. */
    int zkConnectionTimeout() default 0;

    /** Skipped with a warning. */
    int zkSessionTimeout() default 0;

    /** Path of a cluster file, whose section {@code dev} replaces the defaults of the other attributes. */
    String file() default "";

    /** Other options of {@code kr dev fixture start}, such as {@code --secure=scram} or {@code --schema-registry}. */
    String[] args() default {};
}
