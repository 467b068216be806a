// Curator's lock recipes. A handle is an InterProcessLock, or a Lease of a semaphore.
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.KeeperException;

public final class CuratorAdapter extends Adapter<Object> {
  private static final int LOCKS_PER_CLIENT = 256;

  private Setup setup;
  private CuratorFramework curator;
  private String kind;

  // A writer can take the read lock only through the same object. Each client keeps just its most
  // recently used objects, because keys may never repeat.
  private final ThreadLocal<Map<String, InterProcessReadWriteLock>> readWriteLocks =
      ThreadLocal.withInitial(() -> new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, InterProcessReadWriteLock> eldest) {
          return size() > LOCKS_PER_CLIENT;
        }
      });

  public static void main(String[] args) { new CuratorAdapter().run(); }

  @Override
  public void connect(Setup setup) throws Exception {
    this.setup = setup;
    kind = setup.option("kind", "mutex");
    int connectMillis = (int) Math.max(1000, setup.connectTimeout.toMillis());
    var builder = CuratorFrameworkFactory.builder()
        .connectString(String.join(",", setup.hosts))
        .sessionTimeoutMs((int) setup.sessionTimeout.toMillis())
        .connectionTimeoutMs(connectMillis)
        .retryPolicy(new ExponentialBackoffRetry(
            number("base_sleep", 1000), number("max_retries", 3),
            number("max_sleep", Integer.MAX_VALUE)));
    if (!setup.password.isEmpty()) {
      String login = setup.user + ":" + setup.password;
      builder.authorization("digest", login.getBytes(StandardCharsets.UTF_8));
    }
    curator = builder.build();
    curator.getConnectionStateListenable().addListener((client, state) -> {
      // Curator advises treating a suspended connection as a lost lock.
      if (setup.clients > 0) setup.alive(state.isConnected());
    });
    curator.start();
    if (!curator.blockUntilConnected(connectMillis, TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException("cannot open a session with " + setup.hosts);
    }
    setup.version = "Curator " + versionOf(InterProcessMutex.class) + ", " + kind;
    setup.features.add("cancel");
    if (Set.of("mutex", "read", "write").contains(kind)) setup.features.add("reentrant");
    if (kind.equals("mutex")) setup.features.add("fair");
    if (kind.equals("write")) setup.features.add("shared mode");
  }

  // A count, or a duration in milliseconds.
  private int number(String option, int preset) {
    return Integer.parseInt(setup.option(option, String.valueOf(preset)).replace("ms", ""));
  }

  @Override
  public Object acquire(Call call) throws Exception {
    String path = setup.path + call.name;
    if (kind.equals("semaphore")) {
      int permits = Integer.parseInt(setup.option("permits", "3"));
      var semaphore = new InterProcessSemaphoreV2(curator, path, permits);
      return semaphore.acquire(call.wait.toMillis(), TimeUnit.MILLISECONDS);
    }
    var lock = call.handle instanceof InterProcessLock held ? held : lock(path, call.shared);
    return lock.acquire(call.wait.toMillis(), TimeUnit.MILLISECONDS) ? lock : null;
  }

  // Curator does not report whether the node still existed.
  @Override
  public Boolean release(Object handle, Call call) throws Exception {
    if (handle instanceof Lease lease) {
      lease.close();
      return null;
    }
    try {
      ((InterProcessLock) handle).release();
      return null;
    } catch (IllegalMonitorStateException notHeld) {
      return false;
    } catch (IllegalStateException error) {
      if ("Not acquired".equals(error.getMessage())) return false;  // InterProcessSemaphoreMutex
      throw error;
    }
  }

  private InterProcessLock lock(String path, boolean shared) {
    return switch (shared ? "read" : kind) {
      case "semaphore_mutex" -> new InterProcessSemaphoreMutex(curator, path);
      case "read" -> readWriteLock(path).readLock();
      case "write" -> readWriteLock(path).writeLock();
      case "downgraded" -> new Downgraded(readWriteLock(path));
      default -> new InterProcessMutex(curator, path);
    };
  }

  private InterProcessReadWriteLock readWriteLock(String path) {
    return readWriteLocks.get().computeIfAbsent(
        path, unused -> new InterProcessReadWriteLock(curator, path));
  }

  // Acquires the write lock and the read lock, then releases the write lock.
  private static final class Downgraded implements InterProcessLock {
    private final InterProcessLock reading;
    private final InterProcessLock writing;

    Downgraded(InterProcessReadWriteLock both) {
      reading = both.readLock();
      writing = both.writeLock();
    }

    @Override
    public boolean acquire(long time, TimeUnit unit) throws Exception {
      long end = System.nanoTime() + unit.toNanos(time);
      if (!writing.acquire(time, unit)) return false;
      try {
        return reading.acquire(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS);
      } finally {
        writing.release();
      }
    }

    @Override
    public void acquire() throws Exception { acquire(Long.MAX_VALUE / 2, TimeUnit.NANOSECONDS); }

    @Override
    public void release() throws Exception { reading.release(); }

    @Override
    public boolean isAcquiredInThisProcess() { return reading.isAcquiredInThisProcess(); }
  }

  @Override
  public void wipe(List<String> names) throws Exception {
    String run = setup.path + setup.prefix.substring(0, setup.prefix.length() - 1);
    try {
      curator.delete().guaranteed().deletingChildrenIfNeeded().forPath(run);
    } catch (KeeperException.NoNodeException e) {
      // nothing was left
    }
  }

  @Override
  public void close() {
    curator.close();
  }
}
