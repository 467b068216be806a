// The lock of memory_lock.py in Java.
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;

public class MemoryLock extends Adapter<Long> {
  private final Map<String, List<Integer>> holders = new ConcurrentHashMap<>();

  @Override
  public void connect(Setup setup) throws IOException {
    if (setup.options.containsKey("fail")) throw new IOException("rejected " + setup.password);
    setup.features.addAll(List.of("cancel", setup.option("feature", "cancel")));
    setup.version = "lease " + setup.lease.toMillis();
    setup.label = "memory";
  }

  @Override
  public Long acquire(Call call) throws IOException {
    System.out.println("acquiring " + call.name);
    try {
      Thread.sleep(call.key.equals("waits") ? Long.MAX_VALUE : 0);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
    if (call.key.equals("throws")) throw new IOException("broken");
    List<Integer> held = holders.computeIfAbsent(call.name, name -> new ArrayList<>());
    if (!held.isEmpty() && !call.shared && !held.contains(call.client)) return null;
    held.add(call.client);
    call.token = held.size();
    return call.token;
  }

  @Override
  public Boolean renew(Long handle, Call call) {
    call.token = handle;
    return holders.get(call.name).contains(call.client);
  }

  @Override
  public Boolean release(Long handle, Call call) {
    if (!holders.get(call.name).remove((Integer) call.client)) return false;
    return call.key.equals("silent") ? null : true;
  }

  @Override
  public void wipe(List<String> names) {
    for (String name : names) holders.get(name).clear();
  }

  public static void main(String[] args) {
    new MemoryLock().run();
  }
}
