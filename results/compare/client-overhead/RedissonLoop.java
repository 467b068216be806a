// The calls of clients/java/RedissonAdapter.java in a plain loop. Each thread has its own key.
// Arguments: HOST PORT THREADS WARMUP_SECONDS SECONDS
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

public final class RedissonLoop {
  private static final long WAIT_MILLIS = 1_000;
  private static final long LEASE_MILLIS = 30_000;

  public static void main(String[] args) {
    if (args.length != 5) {
      System.err.println("Usage: RedissonLoop HOST PORT THREADS WARMUP_SECONDS SECONDS");
      System.exit(2);
    }
    try {
      measure("redis://" + args[0] + ":" + args[1], Integer.parseInt(args[2]),
          Double.parseDouble(args[3]), Double.parseDouble(args[4]));
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
    System.exit(0); // Redisson's threads would keep the JVM alive.
  }

  private static void measure(String address, int threads, double warmup, double seconds)
      throws Exception {
    Config config = new Config();
    config.useSingleServer().setAddress(address);
    RedissonClient redisson = Redisson.create(config);
    String prefix = "loop:" + UUID.randomUUID() + ":k";
    redisson.getBucket(prefix + 0).isExists();

    long from = System.nanoTime() + (long) (warmup * 1e9);
    long until = from + (long) (seconds * 1e9);
    var pool = Executors.newFixedThreadPool(threads);
    List<Future<LongStream>> loops = new ArrayList<>();
    for (int n = 0; n < threads; ++n) {
      String name = prefix + n;
      loops.add(pool.submit(() -> loop(redisson, name, from, until)));
    }
    LongStream.Builder all = LongStream.builder();
    for (Future<LongStream> loop : loops) loop.get().forEach(all);
    long[] latencies = all.build().sorted().toArray();
    System.out.printf(Locale.ROOT, "{\"cycles_per_s\": %.1f, \"p50_ns\": %d}%n",
        latencies.length / seconds, latencies[latencies.length / 2]);
  }

  /** Returns the latencies of the acquires that began between the two times. */
  private static LongStream loop(RedissonClient redisson, String name, long from, long until)
      throws InterruptedException {
    LongStream.Builder latencies = LongStream.builder();
    for (long began; (began = System.nanoTime()) < until; ) {
      RLock lock = redisson.getLock(name);
      boolean isGranted = lock.tryLock(WAIT_MILLIS, LEASE_MILLIS, MILLISECONDS);
      long ended = System.nanoTime();
      if (!isGranted) throw new IllegalStateException(name + " is taken");
      lock.unlock();
      if (began >= from) latencies.add(ended - began);
    }
    return latencies.build();
  }
}
