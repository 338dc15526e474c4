import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** Reads lines of two schemas with a tab between them. Prints if each can read the other. */
public class Verdicts {
    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            String[] texts = line.split("\t");
            Schema one = parse(texts[0]), other = parse(texts[1]);
            System.out.println(canRead(one, other) + "\t" + canRead(other, one));
        }
    }

    /** Confluent's registry does not validate defaults either. */
    static Schema parse(String text) {
        return new Schema.Parser().setValidateDefaults(false).parse(text);
    }

    static boolean canRead(Schema reader, Schema writer) {
        try {
            var type = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType();
            return type == SchemaCompatibility.SchemaCompatibilityType.COMPATIBLE;
        } catch (RuntimeException ambiguousAlias) {
            return false;
        }
    }
}
