import java.util.UUID;

/** A client that stalls before COMMIT keeps the row lock and blocks others beyond its lease. */
public final class ShedLockStall {
  public static void main(String[] args) throws Exception {
    Relay relay = new Relay(args[0]);
    ShedLocks stalling = new ShedLocks(relay.address), other = new ShedLocks(args[0]);
    String name = "confirm-" + UUID.randomUUID();
    relay.arm("delay=15", "INSERT");
    new Thread(() -> stalling.lock(name, 2)).start();
    relay.awaitInjection();
    Thread.sleep(3000);

    long start = System.nanoTime();
    boolean acquired = other.lock(name, 60).isPresent();
    long millis = (System.nanoTime() - start) / 1_000_000;
    System.out.printf("1 s after the lease ended, another client's lock call blocked for %d ms"
        + " (granted: %b)%n", millis, acquired);
    System.exit(millis > 10_000 ? 0 : 1);
  }
}
