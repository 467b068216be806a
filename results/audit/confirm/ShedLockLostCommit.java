import java.util.UUID;

/** If the reply to COMMIT is lost, lock reports that the lock it has just taken is busy. */
public final class ShedLockLostCommit {
  public static void main(String[] args) throws Exception {
    Relay relay = new Relay(args[0]);
    ShedLocks caller = new ShedLocks(relay.address), other = new ShedLocks(args[0]);
    String name = "confirm-" + UUID.randomUUID();
    relay.arm("lose-reply", "COMMIT");
    boolean acquired = caller.lock(name, 60).isPresent();
    relay.awaitInjection();
    boolean free = other.lock(name, 60).isPresent();
    System.out.printf("the caller got the lock: %b; another client got it: %b%n", acquired, free);
    System.exit(!acquired && !free ? 0 : 1);
  }
}
