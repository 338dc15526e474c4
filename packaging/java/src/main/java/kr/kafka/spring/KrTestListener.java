package kr.kafka.spring;

import kr.kafka.KrCluster;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/**
 * Removes the topics and faults that a test has added to the cluster of {@link KrEmbeddedKafka}. Sets the system
 * properties for a class that gets a cached context, and restores them after each class.
 */
final class KrTestListener implements TestExecutionListener {
    private static final String CLUSTER = KrTestListener.class.getName();

    @Override
    public void beforeTestClass(TestContext test) {
        // A context that is not cached must not be loaded before the @BeforeAll methods.
        if (EmbeddedCluster.annotationOf(test.getTestClass()) != null && test.hasApplicationContext()) {
            SystemProperties.set(test.getTestClass(), KrContextCustomizer.clusterOf(test.getApplicationContext()));
        }
    }

    @Override
    public void beforeTestMethod(TestContext test) {
        if (EmbeddedCluster.annotationOf(test.getTestClass()) != null) {
            EmbeddedCluster embedded = KrContextCustomizer.clusterOf(test.getApplicationContext());
            SystemProperties.set(test.getTestClass(), embedded);
            embedded.cluster.beginTest();
            test.setAttribute(CLUSTER, embedded.cluster);
        }
    }

    /** Runs before the listener that closes a dirty context, because listeners without an order come last. */
    @Override
    public void afterTestMethod(TestContext test) {
        KrCluster cluster = (KrCluster) test.removeAttribute(CLUSTER);
        if (cluster != null) {
            cluster.endTest(test.getTestException() != null);
        }
    }

    @Override
    public void afterTestClass(TestContext test) {
        SystemProperties.restoreAfterClass(test.getTestClass());
    }
}
