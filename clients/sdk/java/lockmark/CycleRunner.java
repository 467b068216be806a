package lockmark;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Runs the planned cycles of one client, on that client's thread. */
final class CycleRunner implements Scope.Holder {
  private static final long LEAST_PAUSE_IF_UNAVAILABLE = 10 * Plan.MILLISECOND;

  final Events events;

  private final Plan plan;
  private final Client<?> client;
  private final int number;
  /** A cycle stays here until it starts, so that the reader can discard it. */
  private final Deque<Cycle> queue = new ArrayDeque<>();
  private volatile boolean isPausing;
  private Cycle cycle;
  private long previousEnd;

  CycleRunner(Plan plan, Client<?> client, int number) {
    this.plan = plan;
    this.client = client;
    this.number = number;
    events = new Events(number, plan.epoch);
    previousEnd = Math.max(plan.epoch, System.nanoTime());
  }

  synchronized void add(Cycle next) {
    queue.add(next);
    if (queue.size() == 1) client.alarm.ring();
  }

  /** Moves the cycles that have not started to {@code removed}. Returns whether there were any. */
  synchronized boolean discard(List<Cycle> removed) {
    boolean hadAny = removed.addAll(queue);
    queue.clear();
    return hadAny;
  }

  void endPause() {
    if (isPausing) client.alarm.ring();
  }

  /** Runs the next cycle if it is due, and otherwise sleeps until it is or until news arrives. */
  void step() {
    long delay = takeIfDue();
    if (delay > 0) {
      client.alarm.sleep(delay);
      return;
    }
    if (plan.openQueue != null) plan.openQueue.started();
    run();
    if (plan.openQueue != null) plan.openQueue.addFree(this);
  }

  /** Returns the time until the next cycle is due. */
  private synchronized long takeIfDue() {
    Cycle next = queue.peek();
    if (next == null) return Alarm.FOREVER;
    long due = (plan.openQueue == null ? previousEnd : plan.epoch) + next.start();
    long delay = due <= previousEnd && cycle != null ? 0 : due - System.nanoTime();
    if (delay <= 0) cycle = queue.remove();
    return delay;
  }

  private void run() {
    Call acquire = acquireCall(cycle.waitMillis());
    long start = System.nanoTime();
    events.add(Events.START, start, cycle.number());
    long deadline = start + cycle.waitMillis() * Plan.MILLISECOND;
    for (int failures = 1; !attempt(acquire); ++failures) {
      events.add(Events.FAILED, acquire.ended, acquire.outcome);
      long pause = pauseAfter(acquire.outcome, failures);
      if (pause < 0 || pause >= deadline - acquire.ended || !pauseUntil(acquire.ended + pause)) {
        previousEnd = System.nanoTime();
        events.add(Events.GAVE_UP, previousEnd, 0);
        return;
      }
      if (pause == 0) Thread.yield();
      // Rounded up, because some libraries take a wait of zero as no limit.
      acquire = acquireCall(Math.max(0, deadline - System.nanoTime()) / Plan.MILLISECOND + 1);
    }
  }

  /** Tries once, and completes the cycle if the lock is granted. Returns whether it was. */
  private boolean attempt(Call acquire) {
    Call release = null;
    if (client.scopes != null) {
      release = Scope.run(client.session, acquire, this);
    } else {
      client.handles.acquire(acquire);
      if (acquire.outcome.isGranted()) {
        release = hold(acquire);
        client.handles.release(release);
      }
    }
    Thread.interrupted(); // As after a request, an interrupt must not affect the next call.
    if (release == null) return false;
    previousEnd = release.ended;
    if (release.outcome.isGranted()) {
      events.add(Events.RELEASED, release.ended, 0);
    } else {
      events.add(Events.RELEASED, release.ended, release.outcome);
    }
    return true;
  }

  @Override
  public Call hold(Call acquire) {
    events.add(Events.GRANTED, acquire.ended, acquire.token);
    if (cycle.hold() > 0) pauseUntil(acquire.ended + cycle.hold());
    Thread.interrupted();
    Call release = new Call("release", cycle, number, plan.lease, plan.grace, Duration.ZERO);
    // The exclusion check needs this event in the list before the library is called.
    events.add(Events.RELEASING, System.nanoTime(), 0);
    return release;
  }

  private Call acquireCall(long waitMillis) {
    Duration wait = Duration.ofMillis(waitMillis);
    return new Call("acquire", cycle, number, plan.lease, wait, plan.grace);
  }

  /** Returns -1 if this outcome is not retried. */
  private long pauseAfter(Outcome outcome, int failures) {
    if ("busy".equals(outcome.why())) return plan.retryPause(failures);
    if (!"unavailable".equals(outcome.why())) return -1;
    return Math.max(plan.retryPause(failures), LEAST_PAUSE_IF_UNAVAILABLE);
  }

  /** Returns false if the cycle is hurried. */
  private boolean pauseUntil(long end) {
    isPausing = true;
    for (long left; !isHurried() && (left = end - System.nanoTime()) > 0; ) {
      client.alarm.sleep(left);
    }
    isPausing = false;
    return !isHurried();
  }

  private boolean isHurried() {
    return plan.hurries != cycle.hurries();
  }
}
