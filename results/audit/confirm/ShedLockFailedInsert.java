import java.util.UUID;

/** After its first INSERT fails, a provider only sends UPDATE for a row that does not exist. */
public final class ShedLockFailedInsert {
  public static void main(String[] args) throws Exception {
    Relay relay = new Relay(args[0]);
    ShedLocks caller = new ShedLocks(relay.address);
    String name = "confirm-" + UUID.randomUUID();
    relay.arm("reset", "INSERT");
    boolean acquired = caller.lock(name, 1).isPresent();
    relay.awaitInjection();
    for (int attempt = 0; attempt < 10 && !acquired; ++attempt) {
      Thread.sleep(500);
      acquired = caller.lock(name, 1).isPresent();
    }
    System.out.println("the caller got the free lock in up to 10 more attempts: " + acquired);
    boolean free = new ShedLocks(args[0]).lock(name, 1).isPresent();
    System.out.println("a new provider got it at once: " + free);
    System.exit(!acquired && free ? 0 : 1);
  }
}
