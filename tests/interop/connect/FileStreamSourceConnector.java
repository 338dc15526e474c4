package interop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** Writes each line of `file` to `topic`. Its offset is the number of lines that it has read. */
public final class FileStreamSourceConnector extends SourceConnector {
    private Map<String, String> settings;

    @Override
    public String version() {
        return "1";
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef()
                .define("file", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, "Has the lines.")
                .define("topic", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, "Receives the lines.");
    }

    @Override
    public void start(Map<String, String> settings) {
        this.settings = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return Following.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int maximum) {
        return List.of(settings);
    }

    @Override
    public void stop() {}

    public static final class Following extends SourceTask {
        private static final long POLL_MILLIS = 100;

        private Path file;
        private String topic;
        private Map<String, String> partition;
        private int linesRead;

        @Override
        public String version() {
            return "1";
        }

        @Override
        public void start(Map<String, String> settings) {
            file = Path.of(settings.get("file"));
            topic = settings.get("topic");
            partition = Map.of("file", file.toString());

            Map<String, Object> stored = context.offsetStorageReader().offset(partition);
            linesRead = stored == null ? 0 : ((Number) stored.get("lines")).intValue();
        }

        @Override
        public List<SourceRecord> poll() throws InterruptedException {
            Thread.sleep(POLL_MILLIS);
            List<String> lines;
            try {
                lines = Files.readAllLines(file);
            } catch (IOException cause) {
                throw new ConnectException("cannot read " + file, cause);
            }

            List<SourceRecord> records = new ArrayList<>();
            while (linesRead < lines.size()) {
                String line = lines.get(linesRead++);
                records.add(new SourceRecord(partition, Map.of("lines", linesRead), topic, Schema.STRING_SCHEMA, line));
            }
            return records;
        }

        @Override
        public void stop() {}
    }
}
