package lockmark;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Passes planned cycles to the clients, and replies with their events. See
 * docs/reference/adapter-cycles.md.
 */
final class Plan {
  static final long MILLISECOND = 1_000_000;

  final long epoch;
  final Duration lease;
  final Duration grace;
  /** Null in a closed plan. */
  final OpenQueue openQueue;
  /** Only the thread that reads requests changes this. */
  volatile int hurries;

  private final String prefix;
  private final List<?> retryRows;
  private final AtomicIntegerArray retryTurns;
  private final List<CycleRunner> runners = new ArrayList<>();
  private final Events skipped;

  Plan(Session<?> session, Json request) {
    epoch = request.number("epoch_ms") * MILLISECOND;
    lease = Duration.ofMillis(request.number("lease_ms"));
    grace = Duration.ofMillis(request.number("grace_ms"));
    openQueue = request.flag("open") ? new OpenQueue(epoch) : null;
    prefix = session.setup.prefix;
    retryRows = request.list("retry_ns");
    retryTurns = new AtomicIntegerArray(retryRows.size());
    skipped = new Events(0, epoch);
    for (int number = 0; number < Math.max(1, session.setup.clients); ++number) {
      Client<?> client = session.client(number);
      CycleRunner runner = new CycleRunner(this, client, number);
      client.setRunner(runner);
      runners.add(runner);
      if (openQueue != null) openQueue.addFree(runner);
    }
  }

  void serve(Json request) {
    if (request.flag("discard") || request.flag("hurry")) discard();
    if (request.flag("hurry")) {
      ++hurries;
      for (CycleRunner runner : runners) runner.endPause();
    }
    add(request.list("cycles"));
    reply(request.number("id"));
  }

  /** Returns the pause after this many failed tries, or -1 if the plan has no pauses. */
  long retryPause(int failures) {
    if (retryRows.isEmpty()) return -1;
    int row = Math.min(failures, retryRows.size()) - 1;
    List<?> pauses = (List<?>) retryRows.get(row);
    return whole(pauses, Math.floorMod(retryTurns.getAndIncrement(row), pauses.size()));
  }

  private void add(List<?> batch) {
    List<Cycle> forAnyClient = new ArrayList<>();
    for (Object item : batch) {
      List<?> fields = (List<?>) item;
      String key = (String) fields.get(3);
      Cycle cycle = new Cycle(whole(fields, 0), whole(fields, 2), key, prefix.concat(key),
          whole(fields, 4), whole(fields, 5), (Boolean) fields.get(6), hurries);
      if (openQueue == null) {
        runners.get((int) whole(fields, 1)).add(cycle);
      } else {
        forAnyClient.add(cycle);
      }
    }
    if (openQueue != null) openQueue.add(forAnyClient);
  }

  private void discard() {
    List<Cycle> removed = new ArrayList<>();
    if (openQueue == null) {
      for (CycleRunner runner : runners) runner.discard(removed);
    } else {
      openQueue.discard(runners, removed);
    }
    long now = System.nanoTime();
    for (Cycle cycle : removed) skipped.add(Events.SKIPPED, now, cycle.number());
  }

  private void reply(long id) {
    // The clock is read first, so a lock without a releasing event was still held at `until`.
    Message reply = new Message().put("id", id).put("until", System.nanoTime() - epoch);
    StringBuilder events = reply.field("events").append('[');
    int start = events.length();
    for (CycleRunner runner : runners) runner.events.moveTo(events);
    skipped.moveTo(events);
    if (events.length() > start) events.setLength(events.length() - 1);
    events.append(']');
    reply.send();
  }

  private static long whole(List<?> values, int index) {
    return ((Number) values.get(index)).longValue();
  }
}
