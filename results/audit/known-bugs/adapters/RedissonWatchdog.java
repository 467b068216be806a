// Redisson's RLock with its watchdog, for releases that are too old for the shipped client.
// Timeouts and retries have their default values.
import java.util.List;
import java.util.concurrent.TimeUnit;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

public final class RedissonWatchdog extends Adapter<RLock> {
  private RedissonClient redisson;

  public static void main(String[] args) { new RedissonWatchdog().run(); }

  @Override
  public void connect(Setup setup) {
    Config config = new Config().setLockWatchdogTimeout(setup.lease.toMillis());
    // A simple codec, and fewer threads and idle connections, shorten the start-up.
    config.setCodec(StringCodec.INSTANCE).setThreads(2).setNettyThreads(4);
    config.useSingleServer().setAddress("redis://" + setup.hosts.get(0))
        .setPassword(setup.password.isEmpty() ? null : setup.password)
        .setConnectionMinimumIdleSize(4);
    redisson = Redisson.create(config);
    setup.features.addAll(List.of("watchdog", "reentrant", "cancel"));
  }

  @Override
  public RLock acquire(Call call) throws InterruptedException {
    RLock lock = redisson.getLock(call.name);
    return lock.tryLock(call.wait.toMillis(), TimeUnit.MILLISECONDS) ? lock : null;
  }

  @Override
  public Boolean release(RLock lock, Call call) {
    try {
      lock.unlock();
      return true;
    } catch (IllegalMonitorStateException notOwner) {
      return false;
    }
  }
}
