// Writes what Apache Kafka says about its errors and each of its APIs, and the frames that its own classes write for a request and a
// response in each version: once with every field set, once with null for whatever may be null.
//
//     java -cp "$CLASS_PATH" Messages.java | gzip -9n > messages-4.4.0.txt.gz

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.TreeMap;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

public class Messages {
    /** Counts up, so that neighbouring fields differ. */
    private static int count;
    private static boolean withNulls;

    public static void main(String[] args) {
        for (Errors error : Errors.values()) {
            System.out.printf("error %d %s %s%n", error.code(), error.name(),
                error.exception() instanceof RetriableException);
        }
        for (ApiKeys api : ApiKeys.values()) {
            if (!api.hasValidVersion()) {
                continue;
            }
            short last = api.latestVersion(false);
            System.out.printf("api %d %s %d %d %s %s %s%n", api.id, api.name, api.oldestVersion(), last,
                api.inScope(ListenerType.BROKER), api.inScope(ListenerType.CONTROLLER), api.forwardable);
            for (short version = api.oldestVersion(); version <= last; version++) {
                for (boolean nulls : new boolean[] {false, true}) {
                    withNulls = nulls;
                    ApiMessage request = filled(api.messageType.requestSchemas()[version], api.messageType.newRequest(), version);
                    RequestHeader header = new RequestHeader(api, version, "kr", 7);
                    print("request", api, version, RequestUtils.serialize(header.data(), header.headerVersion(), request, version));
                    ApiMessage response = filled(api.messageType.responseSchemas()[version], api.messageType.newResponse(), version);
                    ResponseHeader answer = new ResponseHeader(7, api.responseHeaderVersion(version));
                    print("response", api, version, RequestUtils.serialize(answer.data(), answer.headerVersion(), response, version));
                }
            }
        }
    }

    private static void print(String kind, ApiKeys api, short version, ByteBuffer frame) {
        byte[] bytes = new byte[frame.remaining()];
        frame.get(bytes);
        System.out.printf("%s %d %d %s%n", kind, api.id, version, HexFormat.of().formatHex(bytes));
    }

    private static ApiMessage filled(Schema schema, ApiMessage message, short version) {
        count = 0;
        Struct struct = (Struct) value(schema);
        ByteBuffer buffer = ByteBuffer.allocate(schema.sizeOf(struct));
        schema.write(buffer, struct);
        buffer.flip();
        message.read(new ByteBufferAccessor(buffer), version);
        return message;
    }

    private static Object value(Type type) {
        if (withNulls && type.isNullable()) {
            return null;
        }
        if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField field : schema.fields()) {
                struct.set(field, value(field.def.type));
            }
            return struct;
        }
        if (type instanceof TaggedFields tagged) {
            TreeMap<Integer, Object> values = new TreeMap<>();
            tagged.fields().forEach((tag, field) -> values.put(tag, value(field.type)));
            return values;
        }
        if (type.isArray()) {
            Type element = type.arrayElementType().get();
            return new Object[] {value(element), value(element)};
        }
        count++;
        return switch (type.toString()) {
            case "BOOLEAN" -> count % 2 == 0;
            case "INT8" -> (byte) (count % 2);
            case "INT16" -> (short) count;
            case "UINT16" -> 60000 + count;
            case "INT32" -> count;
            case "UINT32" -> (long) count;
            case "INT64" -> (long) count;
            case "FLOAT64" -> count + 0.5;
            case "UUID" -> new Uuid(count, -count);
            case "STRING", "COMPACT_STRING", "NULLABLE_STRING", "COMPACT_NULLABLE_STRING" -> "t" + count;
            case "BYTES", "COMPACT_BYTES", "NULLABLE_BYTES", "COMPACT_NULLABLE_BYTES" ->
                ByteBuffer.wrap(new byte[] {(byte) count, 0, -1});
            case "RECORDS", "COMPACT_RECORDS", "NULLABLE_RECORDS", "COMPACT_NULLABLE_RECORDS" ->
                MemoryRecords.readableRecords(ByteBuffer.wrap(new byte[] {(byte) count, 1}));
            default -> throw new IllegalStateException(type.toString());
        };
    }
}
