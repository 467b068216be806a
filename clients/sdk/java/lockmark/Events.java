package lockmark;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** One client's unsent events. The client adds them, and the request reader takes them. */
final class Events {
  static final int START = 0;
  static final int GRANTED = 1;
  static final int FAILED = 2;
  static final int GAVE_UP = 3;
  static final int RELEASING = 4;
  static final int RELEASED = 5;
  static final int SKIPPED = 6;

  /** Added to the type of an event whose value is an index into the failures. */
  private static final int HAS_FAILURE = 8;
  private static final int WIDTH = 3;

  private final int client;
  private final long epoch;
  private long[] values = new long[4 * WIDTH];
  private int size;
  private final List<Outcome> failures = new ArrayList<>();

  Events(int client, long epoch) {
    this.client = client;
    this.epoch = epoch;
  }

  synchronized void add(int type, long time, long value) {
    if (size == values.length) values = Arrays.copyOf(values, 2 * size);
    values[size++] = type;
    values[size++] = time;
    values[size++] = value;
  }

  synchronized void add(int type, long time, Outcome failure) {
    add(type + HAS_FAILURE, time, failures.size());
    failures.add(failure);
  }

  /** Appends each event and a comma. The client does not have to wait for the formatting. */
  void moveTo(StringBuilder json) {
    long[] taken;
    Outcome[] takenFailures;
    synchronized (this) {
      if (size == 0) return;
      taken = Arrays.copyOf(values, size);
      takenFailures = failures.toArray(new Outcome[0]);
      size = 0;
      failures.clear();
    }
    for (int i = 0; i < taken.length; i += WIDTH) {
      json.append(taken[i] % HAS_FAILURE).append(',').append(client).append(',');
      json.append(taken[i + 1] - epoch).append(',');
      if (taken[i] < HAS_FAILURE) {
        json.append(taken[i + 2]);
      } else {
        takenFailures[(int) taken[i + 2]].toMessage().appendTo(json);
      }
      json.append(',');
    }
  }
}
