// Spring Integration's ZookeeperLockRegistry, with the retry policy of CuratorFrameworkFactoryBean.
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.springframework.integration.zookeeper.lock.ZookeeperLockRegistry;
import org.springframework.messaging.MessagingException;

public final class SpringZookeeperLock extends Adapter<Lock> {
  // Release 4.3.2 refuses even a free lock unless the timeout covers its connection test.
  private static final long MINIMUM_WAIT_MS = 500;

  private CuratorFramework curator;
  private ZookeeperLockRegistry registry;

  public static void main(String[] args) { new SpringZookeeperLock().run(); }

  @Override
  public void connect(Setup setup) throws InterruptedException {
    curator = CuratorFrameworkFactory.builder()
        .connectString(String.join(",", setup.hosts) + setup.path)
        .sessionTimeoutMs((int) setup.sessionTimeout.toMillis())
        .retryPolicy(new ExponentialBackoffRetry(1000, 3)).build();
    curator.start();
    curator.blockUntilConnected();
    registry = new ZookeeperLockRegistry(curator, "/");
    setup.features.add("reentrant");
  }

  @Override
  public Lock acquire(Call call) throws InterruptedException {
    Lock lock = registry.obtain(call.name.substring(1));  // the name is an absolute path
    long wait = Math.max(call.wait.toMillis(), MINIMUM_WAIT_MS);
    return lock.tryLock(wait, TimeUnit.MILLISECONDS) ? lock : null;
  }

  @Override
  public Boolean release(Lock lock, Call call) {
    try {
      lock.unlock();
      return null;
    } catch (MessagingException error) {
      if (error.getCause() instanceof IllegalMonitorStateException) return false;
      throw error;
    }
  }

  @Override
  public void close() { curator.close(); }
}
