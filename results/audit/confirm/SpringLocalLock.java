import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;

/** After a lease has ended, its thread still keeps out the other threads of the same registry. */
public final class SpringLocalLock {
  public static void main(String[] args) throws Exception {
    var connections = new LettuceConnectionFactory(
        LettuceConnectionFactory.createRedisConfiguration("redis://" + args[0]));
    connections.afterPropertiesSet();
    String name = UUID.randomUUID().toString();
    var registry = new RedisLockRegistry(connections, "confirm", 1000);
    registry.obtain(name).lock();

    var waiter = new FutureTask<>(() -> registry.obtain(name).tryLock(3, SECONDS));
    new Thread(waiter).start();
    boolean neighbor = waiter.get();
    boolean exists = new StringRedisTemplate(connections).hasKey("confirm:" + name);
    boolean other = new RedisLockRegistry(connections, "confirm", 1000).obtain(name).tryLock();
    System.out.printf("with a lease of 1 s, another thread's tryLock returned %b after 3 s%n",
        neighbor);
    System.out.printf("the key exists: %b; another registry's tryLock returned %b%n",
        exists, other);
    System.exit(!neighbor && !exists && other ? 0 : 1);
  }
}
