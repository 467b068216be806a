// Makes the mistake that the key or the option `connect` names.
import java.io.IOException;
import java.util.HashMap;
import java.util.concurrent.CompletableFuture;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;

public class MistakenLock extends Adapter<Object> {
  @Override
  public void connect(Setup setup) {
    switch (setup.option("connect", "")) {
      case "wraps" -> throw new IllegalStateException("no bean", new IOException(setup.url));
      case "asserts" -> throw new AssertionError("impossible");
      case "copies" -> new HashMap<>(setup.options).clear();
      default -> setup.options.containsKey("known");
    }
  }

  @Override
  public Object acquire(Call call) throws IOException {
    switch (call.key) {
      case "throws" -> throw new IOException("first place");
      case "throws too" -> throw new IOException("second place");
      case "unlinked" -> throw new NoSuchMethodError("Locks.take()");
      case "unlinked library" -> Library.take();
      case "interrupts" -> Thread.currentThread().interrupt();
      case "checks" -> requireUndisturbedThread();
      default -> { }
    }
    return call.key.equals("signal") ? new CompletableFuture<Void>()
        : call.key.equals("unawaited") ? Library.takeAsync() : true;
  }

  private static void requireUndisturbedThread() throws IOException {
    if (Thread.interrupted()) throw new IOException("interrupted");
  }

  @Override
  public Boolean release(Object handle, Call call) throws IOException {
    requireUndisturbedThread();
    return true;
  }

  public static void main(String[] args) {
    new MistakenLock().run();
  }
}

class Library {
  static void take() {
    throw new NoClassDefFoundError("org/slf4j/Logger");
  }

  /** Completes as soon as somebody waits for it. */
  static CompletableFuture<Boolean> takeAsync() {
    var result = new CompletableFuture<Boolean>();
    new Thread(() -> {
      while (result.getNumberOfDependents() == 0) Thread.yield();
      result.complete(false);
    }).start();
    return result;
  }
}
