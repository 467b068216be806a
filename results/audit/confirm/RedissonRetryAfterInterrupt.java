import static java.util.concurrent.TimeUnit.SECONDS;

import java.net.Socket;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.config.Config;

/** After a BUSY reply, an interrupted tryLock is still retried, and takes the lock for nobody. */
public final class RedissonRetryAfterInterrupt {
  public static void main(String[] args) throws Exception {
    Config config = new Config();
    config.useSingleServer().setAddress("redis://" + args[0]);
    RLock lock = Redisson.create(config).getLock("confirm-" + UUID.randomUUID());
    lock.lock();  // loads the scripts, so that the next request takes the lock
    lock.unlock();

    var acquiring = new FutureTask<>(() -> {
      try {
        System.out.println("tryLock returned " + lock.tryLock(20, 60, SECONDS));
        return false;
      } catch (InterruptedException | RuntimeException error) {
        System.out.println("tryLock threw " + error);
        return true;
      }
    });
    Thread caller = new Thread(acquiring);
    try (Socket script = connect(args[0]); Socket admin = connect(args[0])) {
      send(admin, "CONFIG SET busy-reply-threshold 10");
      script.getOutputStream().write("EVAL 'while true do end' 0\r\n".getBytes());
      Thread.sleep(100);
      caller.start();
      Thread.sleep(200);  // the first retry follows after at least 500 ms
      caller.interrupt();
      caller.join();
      send(admin, "SCRIPT KILL");
      send(admin, "CONFIG SET busy-reply-threshold 5000");
    }
    boolean wasFree = !lock.isLocked();
    Thread.sleep(5000);
    long left = lock.remainTimeToLive();
    System.out.printf("the lock was free after the call: %b; 5 s later it expires in %d ms%n",
        wasFree, left);
    System.exit(acquiring.get() && wasFree && left > 0 ? 0 : 1);
  }

  private static Socket connect(String address) throws Exception {
    String[] parts = address.split(":");
    return new Socket(parts[0], Integer.parseInt(parts[1]));
  }

  private static void send(Socket to, String command) throws Exception {
    to.getOutputStream().write((command + "\r\n").getBytes());
    to.getInputStream().read(new byte[256]);
    Thread.sleep(50);
  }
}
