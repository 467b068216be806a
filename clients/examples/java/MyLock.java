// A lease lock on one Redis server. Replace the method bodies with calls to your own lock.
// Run it with: lockmark audit --on local:redis --client MyLock.java
import java.util.List;
import java.util.UUID;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

public class MyLock extends Adapter<String> {
  static final String IF_OWNER = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end ";
  static final String RELEASE = IF_OWNER + "return redis.call('DEL', KEYS[1])";
  static final String RENEW = IF_OWNER + "return redis.call('PEXPIRE', KEYS[1], ARGV[2])";

  private RedisClient redis;

  @Override
  public void connect(Setup setup) {
    // Jedis does not retry. A repeated SET NX would mistake its own key for another client's.
    var config = DefaultJedisClientConfig.builder()
        .user(setup.user.isEmpty() ? null : setup.user)
        .password(setup.password.isEmpty() ? null : setup.password)
        .database(setup.path.isEmpty() ? 0 : Integer.parseInt(setup.path)).ssl(setup.tls)
        .socketTimeoutMillis((int) Math.min(1000, setup.lease.toMillis() / 2));
    redis = RedisClient.builder().hostAndPort(setup.host, setup.port)
        .clientConfig(config.build()).build();
    redis.getPool().setMaxTotal(setup.clients + 1);
    redis.ping();
    setup.features.add("validity");
  }

  @Override
  public String acquire(Call call) throws InterruptedException {
    String owner = UUID.randomUUID().toString();
    long deadline = System.nanoTime() + call.wait.toNanos();
    while (true) {
      long sent = System.nanoTime();
      if (redis.set(call.name, owner, new SetParams().nx().px(call.lease.toMillis())) != null) {
        call.valid = call.lease.minusNanos(System.nanoTime() - sent);
        return owner;
      }
      if (System.nanoTime() >= deadline) return null;
      Thread.sleep(10);
    }
  }

  @Override
  public Boolean release(String owner, Call call) {
    return redis.eval(RELEASE, 1, call.name, owner).equals(1L);
  }

  @Override
  public Boolean renew(String owner, Call call) {
    long sent = System.nanoTime();
    Object renewed = redis.eval(RENEW, 1, call.name, owner, Long.toString(call.lease.toMillis()));
    call.valid = call.lease.minusNanos(System.nanoTime() - sent);
    return renewed.equals(1L);
  }

  @Override
  public void wipe(List<String> names) {
    if (!names.isEmpty()) redis.del(names.toArray(new String[0]));
  }

  public static void main(String[] args) {
    new MyLock().run();
  }
}
