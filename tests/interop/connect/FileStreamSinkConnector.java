package interop;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/** Appends the value of each record to `file`. Its task fails at the start if the file cannot be opened. */
public final class FileStreamSinkConnector extends SinkConnector {
    private Map<String, String> settings;

    @Override
    public String version() {
        return "1";
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef().define("file", ConfigDef.Type.STRING, null, ConfigDef.Importance.HIGH, "Receives the values.");
    }

    @Override
    public void start(Map<String, String> settings) {
        this.settings = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return Appending.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int maximum) {
        return List.of(settings);
    }

    @Override
    public void stop() {}

    public static final class Appending extends SinkTask {
        private Writer output;

        @Override
        public String version() {
            return "1";
        }

        @Override
        public void start(Map<String, String> settings) {
            Path file = Path.of(settings.getOrDefault("file", "/dev/null"));
            try {
                output = Files.newBufferedWriter(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException cause) {
                throw new ConnectException("cannot open " + file, cause);
            }
        }

        @Override
        public void put(Collection<SinkRecord> records) {
            try {
                for (SinkRecord record : records) {
                    output.write(record.value() + "\n");
                }
                output.flush();
            } catch (IOException cause) {
                throw new ConnectException(cause);
            }
        }

        @Override
        public void stop() {
            try {
                if (output != null) {
                    output.close();
                }
            } catch (IOException cause) {
                throw new ConnectException(cause);
            }
        }
    }
}
