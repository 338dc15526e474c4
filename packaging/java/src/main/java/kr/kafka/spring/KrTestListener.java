package kr.kafka.spring;

import kr.kafka.KrCluster;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Removes the topics and faults that a test has added to the cluster of {@link KrEmbeddedKafka}. */
final class KrTestListener implements TestExecutionListener {
    private static final String CLUSTER = KrTestListener.class.getName();

    @Override
    public void beforeTestMethod(TestContext test) {
        if (EmbeddedCluster.annotationOf(test.getTestClass()) != null) {
            KrCluster cluster = test.getApplicationContext().getBean(KrContextCustomizer.CLUSTER_BEAN, KrCluster.class);
            cluster.beginTest();
            test.setAttribute(CLUSTER, cluster);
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
}
