package lockmark;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A JSON object from lockmark. A missing field reads as empty, 0 or false. Parsing it here keeps
 * the helper free of dependencies that could conflict with those of a lock library.
 */
final class Json {
  static final Json EMPTY = new Json();

  private final Map<String, Object> fields = new HashMap<>();

  static Json parse(String line) {
    return (Json) new Parser(line).value();
  }

  String text(String name) {
    return fields.get(name) instanceof String text ? text : "";
  }

  long number(String name) {
    return fields.get(name) instanceof Number number ? number.longValue() : 0;
  }

  boolean flag(String name) {
    return Boolean.TRUE.equals(fields.get(name));
  }

  Json object(String name) {
    return fields.get(name) instanceof Json object ? object : EMPTY;
  }

  List<?> list(String name) {
    return fields.get(name) instanceof List<?> items ? items : List.of();
  }

  List<String> texts(String name) {
    List<String> texts = new ArrayList<>();
    for (Object item : list(name)) texts.add((String) item);
    return texts;
  }

  Map<String, String> textFields() {
    Map<String, String> texts = new HashMap<>();
    for (String name : fields.keySet()) texts.put(name, text(name));
    return texts;
  }

  private static final class Parser {
    private final String line;
    private int at;

    Parser(String line) {
      this.line = line;
    }

    Object value() {
      if (skip('"')) return string();
      if (skip('[')) return array();
      if (skip('{')) return object();
      if (skip("true")) return Boolean.TRUE;
      if (skip("false")) return Boolean.FALSE;
      return skip("null") ? null : number();
    }

    private Json object() {
      Json object = new Json();
      while (!skip('}')) {
        String name = (String) value();
        skip(':');
        object.fields.put(name, value());
        skip(',');
      }
      return object;
    }

    private List<Object> array() {
      List<Object> items = new ArrayList<>();
      while (!skip(']')) {
        items.add(value());
        skip(',');
      }
      return items;
    }

    private String string() {
      int start = at;
      while (line.charAt(at) != '"' && line.charAt(at) != '\\') ++at;
      if (line.charAt(at) == '"') return line.substring(start, at++);
      StringBuilder text = new StringBuilder().append(line, start, at);
      for (char c = line.charAt(at++); c != '"'; c = line.charAt(at++)) {
        text.append(c == '\\' ? escaped() : c);
      }
      return text.toString();
    }

    private char escaped() {
      char c = line.charAt(at++);
      if (c == 'u') {
        at += 4;
        return (char) Integer.parseInt(line, at - 4, at, 16);
      }
      int control = "bfnrt".indexOf(c);
      return control < 0 ? c : "\b\f\n\r\t".charAt(control);
    }

    private Object number() {
      int start = at;
      boolean isWhole = true;
      for (char c; (c = line.charAt(at)) != ',' && c != ']' && c != '}' && c != ' '; ++at) {
        isWhole &= c != '.' && c != 'e' && c != 'E';
      }
      if (isWhole) return Long.parseLong(line, start, at, 10);
      return Double.valueOf(line.substring(start, at));
    }

    private boolean skip(String word) {
      if (line.charAt(at) != word.charAt(0)) return false;
      at += word.length();
      return true;
    }

    private boolean skip(char expected) {
      while (line.charAt(at) <= ' ') ++at;
      if (line.charAt(at) != expected) return false;
      ++at;
      return true;
    }
  }
}
