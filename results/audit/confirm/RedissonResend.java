import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.UUID;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.config.Config;
import org.redisson.config.ReadMode;

/** In replicated mode, a resent acquire script counts twice, so one unlock does not release. */
public final class RedissonResend {
  public static void main(String[] args) throws Exception {
    Relay relay = new Relay(args[0]);
    Config config = new Config();
    config.useReplicatedServers().addNodeAddress("redis://" + relay.address)
        .setReadMode(ReadMode.MASTER);
    var redisson = Redisson.create(config);
    boolean shown = true;
    // The default response timeout is 3 s.
    for (String fault : new String[] {"lose-reply", "delay=4"}) {
      RLock lock = redisson.getLock("confirm-" + UUID.randomUUID());
      lock.lock();  // loads the scripts, so that the next request takes the lock
      lock.unlock();
      relay.arm(fault, "EVAL.*" + lock.getName());
      boolean acquired = lock.tryLock(10, 60, SECONDS);
      relay.awaitInjection();
      System.out.printf("tryLock returned %b with hold count %d%n", acquired, lock.getHoldCount());
      if (acquired) lock.unlock();
      System.out.println("locked after unlock: " + lock.isLocked());
      shown &= acquired && lock.isLocked();
    }
    System.exit(shown ? 0 : 1);
  }
}
