package lockmark;

import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The options, which remember whether they were read. Iterating over them reads all. */
final class TrackedOptions extends AbstractMap<String, String> {
  final Set<String> unread = ConcurrentHashMap.newKeySet();
  private final Map<String, String> values;

  TrackedOptions(Map<String, String> values) {
    this.values = values;
    unread.addAll(values.keySet());
  }

  @Override
  public String get(Object name) {
    markRead(name);
    return values.get(name);
  }

  @Override
  public boolean containsKey(Object name) {
    markRead(name);
    return values.containsKey(name);
  }

  @Override
  public String put(String name, String value) {
    return values.put(name, value);
  }

  @Override
  public int size() {
    return values.size();
  }

  @Override
  public Set<Entry<String, String>> entrySet() {
    unread.clear();
    return values.entrySet();
  }

  private void markRead(Object name) {
    if (name != null) unread.remove(name);
  }
}
