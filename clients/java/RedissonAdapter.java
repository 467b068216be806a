// Redisson's locks, from 3.16 on.
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

public final class RedissonAdapter extends Adapter<RLock> {
  private static final long NO_LEASE = -1;

  private Setup setup;
  private RedissonClient redisson;
  private String kind;
  private boolean watchdog;

  public static void main(String[] args) { new RedissonAdapter().run(); }

  @Override
  public void connect(Setup setup) throws Exception {
    this.setup = setup;
    kind = setup.option("kind", "lock");
    watchdog = Boolean.parseBoolean(setup.option("watchdog", "false"));
    Config config = RedissonConfig.of(setup);
    if (watchdog) config.setLockWatchdogTimeout(setup.lease.toMillis());
    redisson = Redisson.create(config);
    redisson.getBucket(setup.prefix + "k0").isExists();
    lock(setup.prefix + "k0", false);  // fails if this version lacks the kind of lock
    setup.version = "Redisson " + versionOf(Redisson.class) + ", " + kind;
    setup.features.addAll(List.of("reentrant", "cancel"));
    if (watchdog) setup.features.add("watchdog");
    if (kind.equals("fair")) setup.features.add("fair");
    if (kind.equals("fenced")) setup.features.add("fencing token");
    if (kind.equals("write")) setup.features.add("shared mode");
  }

  @Override
  public RLock acquire(Call call) throws Exception {
    RLock lock = call.handle instanceof RLock held ? held : lock(call.name, call.shared);
    long wait = call.wait.toMillis();
    long lease = watchdog ? NO_LEASE : call.lease.toMillis();
    if (!kind.equals("fenced")) return lock.tryLock(wait, lease, MILLISECONDS) ? lock : null;
    Long token = (Long) lock.getClass()
        .getMethod("tryLockAndGetToken", long.class, long.class, TimeUnit.class)
        .invoke(lock, wait, lease, MILLISECONDS);
    if (token == null) return null;
    call.token = token;
    return lock;
  }

  @Override
  public Boolean release(RLock lock, Call call) {
    try {
      lock.unlock();
      return true;
    } catch (IllegalMonitorStateException notOwner) {
      return false;
    } catch (CompletionException error) {  // from a multi-lock of an older version
      if (error.getCause() instanceof IllegalMonitorStateException) return false;
      throw error;
    }
  }

  private RLock lock(String name, boolean shared) throws ReflectiveOperationException {
    return switch (shared ? "read" : kind) {
      case "fair" -> redisson.getFairLock(name);
      case "spin" -> redisson.getSpinLock(name);
      case "read" -> redisson.getReadWriteLock(name).readLock();
      case "write" -> redisson.getReadWriteLock(name).writeLock();
      // Older versions have no RFencedLock.
      case "fenced" -> (RLock) RedissonClient.class.getMethod("getFencedLock", String.class)
          .invoke(redisson, name);
      case "multi" -> redisson.getMultiLock(
          parts(name).stream().map(redisson::getLock).toArray(RLock[]::new));
      default -> redisson.getLock(name);
    };
  }

  // The same names as in redis/redisson_multi.
  private List<String> parts(String name) {
    List<String> all = new ArrayList<>();
    int count = Integer.parseInt(setup.option("parts", "3"));
    for (int n = 1; n <= count; ++n) all.add(name + ":" + n);
    return all;
  }

  // Deletes by name, without scanning. Unlock latches and reader timeouts expire by themselves.
  @Override
  public void wipe(List<String> names) {
    List<String> all = new ArrayList<>();
    for (String name : names) {
      List<String> locks = parts(name);
      locks.add(name);
      for (String lock : locks) {
        String tagged = lock.contains("{") ? lock : "{" + lock + "}";
        all.add(lock);
        all.add("redisson_lock_queue:" + tagged);
        all.add("redisson_lock_timeout:" + tagged);
        all.add("redisson_lock_token:" + tagged);
      }
    }
    for (int from = 0; from < all.size(); from += 1000) {
      List<String> batch = all.subList(from, Math.min(all.size(), from + 1000));
      redisson.getKeys().delete(batch.toArray(new String[0]));
    }
  }

  @Override
  public void close() {
    redisson.shutdown(0, 500, MILLISECONDS);
  }
}
