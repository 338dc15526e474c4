package kr.kafka;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** JUnit extension behind {@link KrKafka}. */
final class KrExtension implements BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {
    /** Key of the cluster in the context that has the annotation. Constructors and {@code @BeforeAll} receive it. */
    private static final String STARTED = "started";
    /** Key of the view that one test receives, so that parallel tests do not remove each other's topics. */
    private static final String OF_TEST = "of test";

    /** Wrapper that keeps newer releases of JUnit from closing a stored cluster themselves. */
    private static final class Entry {
        final KrCluster cluster;

        Entry(KrCluster cluster) {
            this.cluster = cluster;
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == KrCluster.class;
    }

    @Override
    public KrCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Entry ofTest = store(context).get(OF_TEST, Entry.class);
        return ofTest == null ? cluster(context) : ofTest.cluster;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        KrCluster cluster = cluster(context);
        cluster.beginTest();
        store(context).put(OF_TEST, new Entry(cluster.forTest()));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Entry ofTest = store(context).remove(OF_TEST, Entry.class);
        if (ofTest == null) {
            return;
        }
        try {
            ofTest.cluster.endTest(context.getExecutionException().isPresent());
        } finally {
            try {
                cluster(context).endTest(false);
            } finally {
                afterAll(context);
            }
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        Optional.ofNullable(store(context).remove(STARTED, Entry.class)).ifPresent(entry -> entry.cluster.close());
    }

    /** Returns the cluster of the nearest method or class with the annotation, and starts it on the first call. */
    private static synchronized KrCluster cluster(ExtensionContext context) {
        ExtensionContext owner = context;
        while (!AnnotationSupport.isAnnotated(owner.getElement(), KrKafka.class)) {
            owner = owner.getParent().orElseThrow();
        }
        KrKafka annotation = AnnotationSupport.findAnnotation(owner.getElement(), KrKafka.class).orElseThrow();
        if (annotation.fresh() && context.getTestMethod().isEmpty()) {
            throw new KrException("with fresh = true, only tests and their @BeforeEach and @AfterEach methods get a cluster");
        }
        Store store = store(annotation.fresh() ? context : owner);
        if (store.get(STARTED) == null) {
            store.put(STARTED, new Entry(KrCluster.start(options(annotation))));
        }
        return store.get(STARTED, Entry.class).cluster;
    }

    /** Returns the store of this context alone, without the values of its parents. */
    private static Store store(ExtensionContext context) {
        return context.getStore(Namespace.create(KrExtension.class, context.getUniqueId()));
    }

    private static String[] options(KrKafka annotation) {
        List<String> options = new ArrayList<>(List.of(annotation.args()));
        if (!annotation.file().isEmpty()) {
            options.add("--file=" + annotation.file());
        }
        if (annotation.nodes() != 0) {
            options.add("--nodes=" + annotation.nodes());
        }
        if (!annotation.secure().isEmpty()) {
            options.add("--secure=" + annotation.secure());
        }
        if (!annotation.snapshot().isEmpty()) {
            options.add("--snapshot=" + annotation.snapshot());
        }
        if (annotation.fresh()) {
            options.add("--fresh");
        }
        if (annotation.schemaRegistry()) {
            options.add("--schema-registry");
        }
        Arrays.stream(annotation.settings()).forEach(setting -> options.add("--set=" + setting));
        Arrays.stream(annotation.topics()).forEach(topic -> options.add("--topic=" + topic));
        return options.toArray(String[]::new);
    }
}
