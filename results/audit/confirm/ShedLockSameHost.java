import java.time.Duration;
import java.util.UUID;
import net.javacrumbs.shedlock.core.SimpleLock;

/** The owner is a host name, so a former holder can extend or release its neighbor's lock. */
public final class ShedLockSameHost {
  public static void main(String[] args) throws Exception {
    ShedLocks a = new ShedLocks(args[0]), b = new ShedLocks(args[0]), c = new ShedLocks(args[0]);
    String first = "confirm-" + UUID.randomUUID(), second = "confirm-" + UUID.randomUUID();
    SimpleLock toExtend = a.lock(first, 2).orElseThrow();
    SimpleLock toRelease = a.lock(second, 2).orElseThrow();
    Thread.sleep(2500);
    b.lock(first, 60).orElseThrow();
    b.lock(second, 60).orElseThrow();

    boolean extended = toExtend.extend(Duration.ofSeconds(60), Duration.ZERO).isPresent();
    System.out.println("A extended its expired lock while B held it: " + extended);
    toRelease.unlock();
    boolean granted = c.lock(second, 60).isPresent();
    System.out.println("after A's late unlock, C got the lock while B held it: " + granted);
    System.exit(extended && granted ? 0 : 1);
  }
}
