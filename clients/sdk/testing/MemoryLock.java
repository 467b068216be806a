// The lock of memory_lock.py in Java.
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;

public class MemoryLock extends Adapter<Long> {
  private final Map<String, List<Integer>> holders = new ConcurrentHashMap<>();
  private final Map<String, Call> grants = new ConcurrentHashMap<>();
  private final Set<String> tried = ConcurrentHashMap.newKeySet();

  @Override
  public void connect(Setup setup) throws IOException {
    if (setup.options.containsKey("fail")) throw new IOException("rejected " + setup.password);
    setup.features.addAll(List.of("cancel", setup.option("feature", "cancel")));
    if (setup.options.containsKey("polls")) setup.features.remove("server-side wait");
    String fixed = setup.options.get("fixed_ms");
    if (fixed != null) setup.fixedLease = Duration.ofMillis(Long.parseLong(fixed));
    setup.version = "lease " + setup.lease.toMillis();
    setup.label = "memory";
  }

  @Override
  public Long acquire(Call call) throws IOException {
    System.out.println("acquiring " + call.name);
    waitIf(call.key.equals("waits"));
    if (call.key.equals("throws")) throw new IOException("broken");
    if (call.key.equals("doomed")) call.lost();
    List<Integer> held = holders.computeIfAbsent(call.name, name -> new ArrayList<>());
    if (!held.isEmpty() && !call.shared && !held.contains(call.client)) return null;
    held.add(call.client);
    grants.put(call.name, call);
    call.token = held.size();
    return call.token;
  }

  @Override
  public Boolean renew(Long handle, Call call) {
    call.token = handle;
    return holders.get(call.name).contains(call.client);
  }

  @Override
  public Boolean release(Long handle, Call call) throws IOException {
    System.out.println("releasing " + call.name + " with " + handle);
    boolean isFirst = tried.add(call.key);
    waitIf(isFirst && call.key.equals("stalls"));
    if (isFirst && call.key.equals("flaky")) throw new IOException("broken");
    if (!holders.get(call.name).remove((Integer) call.client)) return false;
    return call.key.equals("silent") ? null : true;
  }

  @Override
  public void wipe(List<String> names) {
    for (String name : names) {
      holders.get(name).clear();
      grants.get(name).lost();
    }
  }

  private static void waitIf(boolean waits) {
    try {
      Thread.sleep(waits ? Long.MAX_VALUE : 0);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  public static void main(String[] args) {
    new MemoryLock().run();
  }
}
