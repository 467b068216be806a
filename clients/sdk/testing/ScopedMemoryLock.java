// MemoryLock as a callback. Only the thread that owns the lock can renew it.
import java.util.List;
import java.util.concurrent.CompletableFuture;
import lockmark.Call;
import lockmark.Refused;
import lockmark.ScopedAdapter;
import lockmark.Setup;

public class ScopedMemoryLock extends ScopedAdapter {
  private final MemoryLock lock = new MemoryLock();

  @Override
  public void connect(Setup setup) throws Exception {
    lock.connect(setup);
  }

  @Override
  public void withLock(Call call, Runnable hold) throws Exception {
    Long token = lock.acquire(call);
    if (token == null) return;
    System.out.println("holding " + call.name + " on " + Thread.currentThread().getId());
    call.handle = Thread.currentThread();
    switch (call.key) {
      case "elsewhere" -> CompletableFuture.runAsync(hold).join();
      case "unawaited" -> CompletableFuture.runAsync(hold);
      default -> hold.run();
    }
    if (Boolean.FALSE.equals(lock.release(token, call))) throw new Refused("not_owner");
  }

  @Override
  public Boolean renew(Object owner, Call call) {
    return owner == Thread.currentThread();
  }

  @Override
  public void wipe(List<String> names) {
    lock.wipe(names);
  }

  public static void main(String[] args) {
    new ScopedMemoryLock().run();
  }
}
