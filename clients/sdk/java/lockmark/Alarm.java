package lockmark;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.concurrent.locks.LockSupport;

/**
 * The timer of one client, which other threads can ring early. It never interrupts the client, and
 * leaves no park permit that would wake the lock library later.
 */
final class Alarm {
  static final long FOREVER = Long.MAX_VALUE;

  private Thread sleeper;
  private boolean rung;

  /** Linux delays each timer of a thread by 50 us unless the thread asks for less. */
  static void reduceTimerSlack() {
    try {
      String thread = Files.readSymbolicLink(Paths.get("/proc/thread-self")).toFile().getName();
      String file = Paths.get("/proc", thread, "timerslack_ns").toString();
      try (FileOutputStream slack = new FileOutputStream(file)) {
        slack.write(new byte[] {'1', '0', '0', '0'});
      }
    } catch (IOException unavailable) {
      // Holds and think times are then slightly longer.
    }
  }

  /** Ends the current sleep, or else the next one. */
  synchronized void ring() {
    if (!rung && sleeper != null) LockSupport.unpark(sleeper);
    rung = true;
  }

  /** May return early, so the caller must check what it is waiting for. */
  void sleep(long nanos) {
    synchronized (this) {
      if (rung) {
        rung = false;
        return;
      }
      sleeper = Thread.currentThread();
    }
    Thread.interrupted(); // A library's interrupt would turn the caller's loop into a spin.
    if (nanos == FOREVER) {
      LockSupport.park();
    } else {
      LockSupport.parkNanos(nanos);
    }
    synchronized (this) {
      if (rung) {
        // The ring may have come after the timeout. This removes its permit without blocking.
        LockSupport.unpark(sleeper);
        LockSupport.park();
      }
      rung = false;
      sleeper = null;
    }
  }
}
