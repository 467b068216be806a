import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** A waiting tryLock returns false after a response timeout, although its script took the lock. */
public final class RedissonWaiter {
  public static void main(String[] args) throws Exception {
    Relay relay = new Relay(args[0]);
    RedissonClient direct = connect(args[0]);
    RedissonClient waiter = connect(relay.address);
    boolean shown = true;
    // The default response timeout is 3 s.
    for (String fault : new String[] {"lose-reply", "delay=4"}) {
      String name = "confirm-" + UUID.randomUUID();
      RLock lock = direct.getLock(name);
      lock.lock(60, SECONDS);
      var waiting = new FutureTask<>(() -> waiter.getLock(name).tryLock(20, 60, SECONDS));
      new Thread(waiting).start();
      SECONDS.sleep(2);
      relay.arm(fault, "EVAL.*" + name);
      lock.unlock();
      relay.awaitInjection();
      boolean acquired = waiting.get();
      boolean other = lock.tryLock(3, 60, SECONDS);
      System.out.printf("tryLock returned %b; another client's tryLock returned %b%n",
          acquired, other);
      System.out.printf("the key expires in %d ms%n", lock.remainTimeToLive());
      shown &= !acquired && !other;
    }
    System.exit(shown ? 0 : 1);
  }

  private static RedissonClient connect(String address) {
    Config config = new Config();
    config.useSingleServer().setAddress("redis://" + address);
    return Redisson.create(config);
  }
}
