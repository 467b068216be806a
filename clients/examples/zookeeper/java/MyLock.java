// Curator's mutex on ZooKeeper. Replace the method bodies with calls to your own lock.
// Run it with: lockmark audit --on local:zookeeper --client MyLock.java
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.List;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

public class MyLock extends Adapter<InterProcessMutex> {
  private CuratorFramework curator;
  private Setup setup;

  @Override
  public void connect(Setup setup) throws InterruptedException {
    if (setup.tls) throw new IllegalArgumentException("add your TLS settings to connect");
    this.setup = setup;
    var builder = CuratorFrameworkFactory.builder()
        .connectString(String.join(",", setup.hosts))
        .ensembleTracker(false) // the addresses that the servers announce would bypass a proxy
        .sessionTimeoutMs((int) setup.sessionTimeout.toMillis())
        .connectionTimeoutMs((int) setup.sessionTimeout.toMillis())
        .retryPolicy(new ExponentialBackoffRetry(100, 3));
    if (!setup.password.isEmpty()) {
      builder.authorization("digest", (setup.user + ":" + setup.password).getBytes(UTF_8));
    }
    curator = builder.build();
    // Without a connection, the session and its locks may expire unnoticed.
    curator.getConnectionStateListenable()
        .addListener((client, state) -> setup.alive(state.isConnected()));
    curator.start();
    if (!curator.blockUntilConnected((int) setup.connectTimeout.toMillis(), MILLISECONDS)) {
      throw new IllegalStateException("cannot connect to " + setup.hosts);
    }
    setup.features.add("fair");
  }

  @Override
  public InterProcessMutex acquire(Call call) throws Exception {
    // call.name is an absolute path, and setup.path is the chroot or empty.
    var mutex = new InterProcessMutex(curator, setup.path + call.name);
    return mutex.acquire(call.wait.toMillis(), MILLISECONDS) ? mutex : null;
  }

  @Override
  public Boolean release(InterProcessMutex mutex, Call call) throws Exception {
    if (!mutex.isOwnedByCurrentThread()) return false;
    mutex.release();
    return null; // Curator does not report whether the node still existed.
  }

  @Override
  public void wipe(List<String> names) throws Exception {
    String runNode = setup.path + setup.prefix.replaceAll("/$", "");
    curator.delete().quietly().deletingChildrenIfNeeded().forPath(runNode);
  }

  @Override
  public void close() {
    curator.close();
  }

  public static void main(String[] args) {
    new MyLock().run();
  }
}
