import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.UUID;
import java.util.concurrent.locks.Lock;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;

/** After unlock has failed, a second unlock is refused although the caller still owns the key. */
public final class SpringFailedUnlock {
  public static void main(String[] args) throws Exception {
    var connections = new LettuceConnectionFactory(
        LettuceConnectionFactory.createRedisConfiguration("redis://" + args[0]));
    connections.afterPropertiesSet();
    String name = UUID.randomUUID().toString();
    Lock lock = new RedisLockRegistry(connections, "confirm").obtain(name);
    Lock other = new RedisLockRegistry(connections, "confirm").obtain(name);
    lock.lock();

    // Redis rejects writes while it has too few replicas.
    var server = connections.getConnection().serverCommands();
    server.setConfig("min-replicas-to-write", "1");
    RuntimeException first = unlock(lock);
    server.setConfig("min-replicas-to-write", "0");
    RuntimeException second = unlock(lock);
    boolean free = other.tryLock(3, SECONDS);
    System.out.printf("another client's tryLock returned %b; the key expires in %d s%n",
        free, new StringRedisTemplate(connections).getExpire("confirm:" + name));
    if (first == null || !(second instanceof IllegalStateException) || free) System.exit(1);

    if (lock.tryLock()) unlock(lock);
    System.out.println("after the owner's tryLock and unlock, it returned " + other.tryLock());
    System.exit(0);
  }

  private static RuntimeException unlock(Lock lock) {
    try {
      lock.unlock();
      System.out.println("unlock succeeded");
      return null;
    } catch (RuntimeException error) {
      System.out.println("unlock threw " + (error.getCause() == null ? error : error.getCause()));
      return error;
    }
  }
}
