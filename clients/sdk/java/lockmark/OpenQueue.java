package lockmark;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The cycles of an open plan. A client that ends a cycle takes the next one and sleeps until it is
 * due, so a steady load needs no hand-off between threads. Idle clients are woken a few at a time,
 * and only if too few are waiting for the coming cycles.
 */
final class OpenQueue {
  private static final int LEAST_WAITING = 4;
  private static final int WAKES_PER_START = 2;
  /** A cycle that is due this soon gets a client even if enough others are waiting. */
  private static final long SOON = Plan.MILLISECOND;

  private final long epoch;
  private final Deque<Cycle> cycles = new ArrayDeque<>();
  private final Deque<CycleRunner> idle = new ArrayDeque<>();
  /** The number of clients that have a cycle and have not started it. */
  private int waiting;

  OpenQueue(long epoch) {
    this.epoch = epoch;
  }

  synchronized void add(List<Cycle> batch) {
    cycles.addAll(batch);
    wakeIdle(LEAST_WAITING);
  }

  synchronized void addFree(CycleRunner runner) {
    if (cycles.isEmpty()) {
      idle.push(runner);
    } else {
      assignTo(runner);
    }
  }

  synchronized void started() {
    --waiting;
    wakeIdle(WAKES_PER_START);
  }

  synchronized void discard(List<CycleRunner> runners, List<Cycle> removed) {
    for (CycleRunner runner : runners) {
      if (!runner.discard(removed)) continue;
      --waiting;
      idle.push(runner);
    }
    removed.addAll(cycles);
    cycles.clear();
  }

  private void wakeIdle(int most) {
    for (int woken = 0; woken < most && !idle.isEmpty() && !cycles.isEmpty(); ++woken) {
      boolean isSoon = epoch + cycles.peek().start() - System.nanoTime() < SOON;
      if (waiting >= LEAST_WAITING && !isSoon) return;
      assignTo(idle.pop());
    }
  }

  private void assignTo(CycleRunner runner) {
    ++waiting;
    runner.add(cycles.remove());
  }
}
