import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** An interrupted tryLock throws, but the watchdog keeps renewing the lock that it took. */
public final class RedissonInterrupt {
  public static void main(String[] args) throws Exception {
    Relay relay = new Relay(args[0]);
    String name = "confirm-" + UUID.randomUUID();
    RLock other = connect(args[0]).getLock(name);
    RLock lock = connect(relay.address).getLock(name);
    lock.lock();  // loads the scripts, so that the next request takes the lock
    lock.unlock();

    relay.arm("delay=1", "EVAL.*" + name);
    var acquiring = new FutureTask<>(() -> {
      try {
        System.out.println("tryLock returned " + lock.tryLock(5, SECONDS));
        return false;
      } catch (InterruptedException | RuntimeException error) {
        System.out.println("tryLock threw " + error);
        return true;
      }
    });
    Thread caller = new Thread(acquiring);
    caller.start();
    relay.awaitInjection();
    caller.interrupt();
    boolean threw = acquiring.get();
    caller.join();

    // This is longer than the default watchdog timeout of 30 s.
    boolean acquired = other.tryLock(40, SECONDS);
    System.out.printf("another client's tryLock returned %b after up to 40 s%n", acquired);
    System.out.printf("the key expires in %d ms%n", other.remainTimeToLive());
    System.exit(threw && !acquired ? 0 : 1);
  }

  private static RedissonClient connect(String address) {
    Config config = new Config();
    config.useSingleServer().setAddress("redis://" + address);
    return Redisson.create(config);
  }
}
