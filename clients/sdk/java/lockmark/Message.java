package lockmark;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;

/** Builds a JSON object and writes it to lockmark as one line. */
final class Message {
  private static final FileOutputStream OUT = new FileOutputStream(FileDescriptor.out);

  private final StringBuilder line = new StringBuilder(200);

  Message put(String name, long value) {
    field(name).append(value);
    return this;
  }

  Message put(String name, boolean value) {
    field(name).append(value);
    return this;
  }

  Message put(String name, String value) {
    field(name);
    quote(value);
    return this;
  }

  Message put(String name, Collection<String> values) {
    field(name).append('[');
    String separator = "";
    for (String value : values) {
      line.append(separator);
      quote(value);
      separator = ",";
    }
    line.append(']');
    return this;
  }

  /** Adds a field whose value the caller appends as JSON. */
  StringBuilder field(String name) {
    return line.append(line.isEmpty() ? "{\"" : ",\"").append(name).append("\":");
  }

  void appendTo(StringBuilder json) {
    json.append(line).append('}');
  }

  void send() {
    byte[] bytes = line.append("}\n").toString().getBytes(StandardCharsets.UTF_8);
    synchronized (OUT) {
      try {
        OUT.write(bytes);
      } catch (IOException lockmarkHasExited) {
        Runtime.getRuntime().halt(0);
      }
    }
  }

  private void quote(String text) {
    line.append('"');
    for (char c : text.toCharArray()) {
      if (c < ' ' || c == '"' || c == '\\') {
        line.append(String.format("\\u%04x", (int) c));
      } else {
        line.append(c);
      }
    }
    line.append('"');
  }
}
