// Spring Integration's RedisLockRegistry, for releases that are too old for the shipped client.
// Each client has its own registry, as separate applications would.
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;

public final class SpringRedisLock extends Adapter<SpringRedisLock.Hold> {
  record Hold(Lock lock, boolean nested) {}

  private ThreadLocal<RedisLockRegistry> registries;

  public static void main(String[] args) { new SpringRedisLock().run(); }

  @Override
  public void connect(Setup setup) {
    var server = new RedisStandaloneConfiguration(setup.host, setup.port);
    server.setPassword(setup.password);
    var connections = new LettuceConnectionFactory(server);
    connections.afterPropertiesSet();
    connections.getConnection().ping();
    // The registry puts a colon between its name and the key.
    String name = setup.prefix.substring(0, setup.prefix.length() - 1);
    registries = ThreadLocal.withInitial(
        () -> new RedisLockRegistry(connections, name, setup.lease.toMillis()));
    setup.features.addAll(List.of("reentrant", "cancel"));
  }

  @Override
  public Hold acquire(Call call) throws InterruptedException {
    Lock lock = registries.get().obtain(call.key);
    if (!lock.tryLock(call.wait.toMillis(), TimeUnit.MILLISECONDS)) return null;
    return new Hold(lock, call.handle != null);
  }

  @Override
  public Boolean release(Hold hold, Call call) {
    try {
      hold.lock.unlock();
      return hold.nested ? null : true;  // a nested unlock does not ask the server
    } catch (IllegalStateException notOwner) {
      return false;
    }
  }
}
