package kr.kafka;

import java.util.LinkedHashMap;
import java.util.Map;

/** Reads the JSON lines of {@code kr}, so that the jar needs no library. They contain no arrays. */
final class Json {
    private final Map<String, String> strings = new LinkedHashMap<>();
    private final String text;
    private int position;

    Json(String text) {
        this.text = text;
        readValue("");
    }

    /** Returns the string at a path such as {@code /name}, or null. */
    String string(String path) {
        return strings.get(path);
    }

    /** Returns the strings in the object at a path. */
    Map<String, String> object(String path) {
        Map<String, String> members = new LinkedHashMap<>();
        strings.forEach((key, value) -> {
            if (key.startsWith(path + "/")) {
                members.put(key.substring(path.length() + 1), value);
            }
        });
        return members;
    }

    private void readValue(String path) {
        if (skip('{')) {
            while (!skip('}')) {
                skip(',');
                String key = readString();
                skip(':');
                readValue(path + "/" + key);
            }
        } else if (text.charAt(position) == '"') {
            strings.put(path, readString());
        } else {
            while (",}".indexOf(text.charAt(position)) < 0) {
                position++;
            }
        }
    }

    private String readString() {
        StringBuilder value = new StringBuilder();
        skip('"');
        while (!skip('"')) {
            if (!skip('\\')) {
                value.append(text.charAt(position++));
            } else if (skip('u')) {
                value.append((char) Integer.parseInt(text, position, position + 4, 16));
                position += 4;
            } else {
                value.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(text.charAt(position++))));
            }
        }
        return value.toString();
    }

    private boolean skip(char expected) {
        boolean isNext = text.charAt(position) == expected;
        position += isNext ? 1 : 0;
        return isNext;
    }
}
