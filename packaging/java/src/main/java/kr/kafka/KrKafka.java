package kr.kafka;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starts a Kafka cluster for a test class or method, which receives it as a parameter of type {@link KrCluster}.
 * The attributes are the options of {@code kr dev up}.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(KrExtension.class)
public @interface KrKafka {
    /** Path of a cluster file. The other attributes override its section {@code dev}. */
    String file() default "";

    /** Number of brokers. With 0, there are three, or those of the file, of the snapshot or of {@code kr dev run}. */
    int nodes() default 0;

    /** Properties of the brokers, as {@code KEY=VALUE}. */
    String[] settings() default {};

    /** Kind of login: {@code tls}, {@code mtls}, {@code plain}, {@code scram} or {@code oauth}. */
    String secure() default "";

    boolean schemaRegistry() default false;

    /** Name of a snapshot of {@code kr dev snapshot save}. */
    String snapshot() default "";

    /** Topics to create, as {@code NAME[:PARTITIONS[:REPLICAS]]}. */
    String[] topics() default {};

    /** True to give each test a new cluster, without the topics, groups and other data of earlier tests. */
    boolean fresh() default false;

    /** Other options of {@code kr dev fixture start}. */
    String[] args() default {};
}
