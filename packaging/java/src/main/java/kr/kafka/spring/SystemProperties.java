package kr.kafka.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.util.ClassUtils;

/**
 * Keeps the addresses of a cluster in system properties while its test class runs.
 *
 * <p>Spring caches a context, and so its cluster, beyond that class. System properties override the property files of
 * later classes, so they must be restored earlier.
 */
final class SystemProperties {
    /** Clusters of the running classes. Later entries override earlier ones. */
    private static final List<Use> USES = new ArrayList<>();
    /** Values that the properties had before, or null for those that were not set. */
    private static final Map<String, String> ORIGINALS = new HashMap<>();
    private static Map<String, String> applied = Map.of();

    private static final class Use {
        final Class<?> test;
        final EmbeddedCluster cluster;

        Use(Class<?> test, EmbeddedCluster cluster) {
            this.test = test;
            this.cluster = cluster;
        }
    }

    private SystemProperties() {}

    /** Sets the addresses of a cluster until the test class ends or the cluster is closed. */
    static synchronized void set(Class<?> test, EmbeddedCluster cluster) {
        Class<?> owner = outermostAnnotated(test);
        USES.removeIf(use -> use.test == owner && use.cluster == cluster);
        USES.add(new Use(owner, cluster));
        apply();
    }

    static synchronized void restoreAfterClass(Class<?> test) {
        USES.removeIf(use -> use.test == test);
        apply();
    }

    static synchronized void restoreAfterCluster(EmbeddedCluster cluster) {
        USES.removeIf(use -> use.cluster == cluster);
        apply();
    }

    /** A nested class may load the context that the {@code @AfterAll} methods around it still need. */
    private static Class<?> outermostAnnotated(Class<?> test) {
        boolean isNested = ClassUtils.isInnerClass(test) && EmbeddedCluster.annotationOf(test.getEnclosingClass()) != null;
        return isNested ? outermostAnnotated(test.getEnclosingClass()) : test;
    }

    private static void apply() {
        Map<String, String> wanted = new HashMap<>();
        USES.forEach(use -> wanted.putAll(use.cluster.addresses));

        applied.forEach((name, value) -> {
            if (!wanted.containsKey(name)) {
                restore(name, value);
            }
        });

        wanted.forEach((name, value) -> {
            if (!applied.containsKey(name)) {
                ORIGINALS.put(name, System.getProperty(name));
            }
            if (!value.equals(applied.get(name))) {
                System.setProperty(name, value);
            }
        });
        applied = wanted;
    }

    /** Restores a property, unless a test has given it a value of its own. */
    private static void restore(String name, String appliedValue) {
        String original = ORIGINALS.remove(name);
        if (original == null) {
            System.getProperties().remove(name, appliedValue);
        } else {
            System.getProperties().replace(name, appliedValue, original);
        }
    }
}
