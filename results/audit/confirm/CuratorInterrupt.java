import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** If a semaphore's acquire is interrupted while it releases its inner mutex, its lease stays. */
public final class CuratorInterrupt {
  private static final int SESSION_MILLIS = 6000;
  // The operation code of a deletion, and the length of its path.
  private static final String DELETE = "\\x00\\x00\\x00\\x02.{4}";

  public static void main(String[] args) throws Exception {
    Relay relay = new Relay(args[0]);
    String path = "/confirm-" + UUID.randomUUID();
    CuratorFramework direct = connect(args[0]), relayed = connect(relay.address);
    var lock = new InterProcessSemaphoreMutex(relayed, path);
    var other = new InterProcessSemaphoreMutex(direct, path);

    relay.arm("delay=1", DELETE + path + "/locks/");
    var acquiring = new FutureTask<>(() -> {
      try {
        System.out.println("acquire returned " + lock.acquire(5, SECONDS));
        return false;
      } catch (InterruptedException error) {
        System.out.println("acquire threw " + error);
        return true;
      }
    });
    Thread caller = new Thread(acquiring);
    caller.start();
    relay.awaitInjection();
    caller.interrupt();
    boolean threw = acquiring.get();
    System.out.println("isAcquiredInThisProcess returned " + lock.isAcquiredInThisProcess());

    boolean acquired = other.acquire(10, SECONDS);  // longer than the session timeout
    System.out.printf("another client's acquire returned %b after up to 10 s%n", acquired);
    System.out.println("lease nodes: " + direct.getChildren().forPath(path + "/leases").size());
    if (!threw || acquired) System.exit(1);

    relayed.close();
    acquired = other.acquire(10, SECONDS);
    System.out.println("after the first client closed its session, it returned " + acquired);
    System.exit(acquired ? 0 : 1);
  }

  private static CuratorFramework connect(String address) throws InterruptedException {
    CuratorFramework client = CuratorFrameworkFactory.newClient(
        address, SESSION_MILLIS, SESSION_MILLIS, new ExponentialBackoffRetry(1000, 3));
    client.start();
    client.blockUntilConnected();
    return client;
  }
}
