import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;

/** Runs the steps of ../scenario.toml and prints the result of each as a line of JSON. A step fails by throwing. */
final class Steps {
    interface Step {
        void run() throws Exception;
    }

    interface Condition {
        boolean met() throws Exception;
    }

    private final Map<String, Step> steps = new LinkedHashMap<>();

    Steps add(String name, Step step) {
        steps.put(name, step);
        return this;
    }

    /** Runs every step; one that fails does not stop the others. */
    void run() {
        steps.forEach((name, step) -> {
            long began = System.nanoTime();
            String error = "null";
            try {
                step.run();
            } catch (Throwable failure) {
                Throwable cause = failure instanceof ExecutionException ? failure.getCause() : failure;
                String text = cause + (cause.getCause() == null ? "" : ", caused by " + cause.getCause());
                error = '"' + text.replaceAll("[\\p{Cntrl}\"\\\\]+", " ") + '"';
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            System.out.printf("{\"step\": \"%s\", \"seconds\": %.3f, \"error\": %s}%n", name, seconds, error);
        });
    }

    static void equal(Object expected, Object actual, String what) {
        if (!Objects.equals(expected, actual)) {
            throw new AssertionError(what + " is " + actual + ", expected " + expected);
        }
    }

    /** Polls a condition that the cluster meets a moment after its answer, such as new metadata on every broker. */
    static void until(String what, Condition condition) throws Exception {
        long deadline = System.nanoTime() + 20_000_000_000L;
        while (!condition.met()) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("waited 20 s until " + what);
            }
            Thread.sleep(20);
        }
    }
}
