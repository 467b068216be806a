// Spring Integration's RedisLockRegistry with Lettuce. The process has one registry, as an
// application does, so its clients queue for a local lock before they ask Redis.
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;

public final class SpringAdapter extends Adapter<SpringAdapter.Hold> {
  record Hold(Lock lock, boolean nested) {}

  private LettuceConnectionFactory connections;
  private RedisLockRegistry registry;
  private Method renewLock;

  public static void main(String[] args) { new SpringAdapter().run(); }

  @Override
  public void connect(Setup setup) throws ReflectiveOperationException {
    String type = setup.option("type", "spin");
    var server = new RedisStandaloneConfiguration(setup.host, setup.port);
    if (!setup.path.isEmpty()) server.setDatabase(Integer.parseInt(setup.path));
    if (!setup.user.isEmpty()) server.setUsername(setup.user);
    if (!setup.password.isEmpty()) server.setPassword(setup.password);
    var client = LettuceClientConfiguration.builder();
    String timeout = setup.option("command_timeout", "");
    if (!timeout.isEmpty()) client.commandTimeout(duration(timeout));
    if (setup.tls) {
      var tls = client.useSsl();
      if (!setup.tlsVerify) tls.disablePeerVerification();
    }
    connections = new LettuceConnectionFactory(server, client.build());
    connections.afterPropertiesSet();
    new StringRedisTemplate(connections).hasKey(setup.prefix + "k0");
    registry = registry(setup, type);
    setup.version = "Spring Integration " + versionOf(RedisLockRegistry.class) + ", " + type;
    setup.features.addAll(List.of("reentrant", "cancel"));
    try {
      renewLock = RedisLockRegistry.class.getMethod("renewLock", Object.class);
    } catch (NoSuchMethodException olderVersion) {
      setup.features.remove("renewable");
    }
  }

  private RedisLockRegistry registry(Setup setup, String type) throws ReflectiveOperationException {
    // The registry puts a colon between its name and the key.
    String name = setup.prefix.substring(0, setup.prefix.length() - 1);
    var registry = new RedisLockRegistry(connections, name, setup.lease.toMillis());
    registry.setRedisLockType(
        type.equals("pubsub") ? RedisLockType.PUB_SUB_LOCK : RedisLockType.SPIN_LOCK);
    String capacity = setup.option("cache_capacity", "");
    if (!capacity.isEmpty()) registry.setCacheCapacity(Integer.parseInt(capacity));
    String idle = setup.option("idle_between_tries", "");
    if (!idle.isEmpty()) setIdleBetweenTries(registry, duration(idle));
    return registry;
  }

  private static void setIdleBetweenTries(RedisLockRegistry registry, Duration idle)
      throws ReflectiveOperationException {
    try {
      registry.getClass().getMethod("setIdleBetweenTries", Duration.class).invoke(registry, idle);
    } catch (NoSuchMethodException olderVersion) {
      throw new IllegalArgumentException("options.idle_between_tries: this version of Spring "
          + "Integration has no setIdleBetweenTries; remove the option, or use spring@7.2.1");
    }
  }

  private static Duration duration(String millis) {
    return Duration.ofMillis(Long.parseLong(millis.replace("ms", "")));
  }

  @Override
  public Hold acquire(Call call) throws InterruptedException {
    Lock lock = registry.obtain(call.key);
    if (!lock.tryLock(call.wait.toMillis(), TimeUnit.MILLISECONDS)) return null;
    return new Hold(lock, call.handle != null);
  }

  @Override
  public Boolean release(Hold hold, Call call) {
    try {
      hold.lock.unlock();
      // A nested unlock does not ask the server, and an interrupted one does not wait for it.
      return hold.nested || Thread.currentThread().isInterrupted() ? null : true;
    } catch (IllegalStateException | ConcurrentModificationException notOwner) {
      return false;
    }
  }

  @Override
  public Boolean renew(Hold hold, Call call) throws ReflectiveOperationException {
    try {
      renewLock.invoke(registry, call.key);
      return true;
    } catch (InvocationTargetException error) {
      if (error.getCause() instanceof IllegalStateException) return false;
      throw error;
    }
  }

  @Override
  public void wipe(List<String> names) {
    new StringRedisTemplate(connections).delete(names);
  }
}
