// Spring Integration's JdbcLockRegistry on MySQL, with a HikariCP pool. Each client has its own
// registry, as separate applications would.
import com.zaxxer.hikari.HikariDataSource;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

public final class SpringJdbcLock extends Adapter<SpringJdbcLock.Hold> {
  record Hold(Lock lock, boolean nested) {}

  private final ThreadLocal<JdbcLockRegistry> registries = ThreadLocal.withInitial(this::registry);
  private final HikariDataSource pool = new HikariDataSource();
  private Setup setup;

  public static void main(String[] args) { new SpringJdbcLock().run(); }

  @Override
  public void connect(Setup setup) {
    this.setup = setup;
    pool.setJdbcUrl("jdbc:mariadb://" + setup.hosts.get(0) + "/" + setup.path);
    pool.setUsername(setup.user);
    pool.setPassword(setup.password);
    pool.setMinimumIdle(1);
    new JdbcTemplate(pool).execute("CREATE TABLE IF NOT EXISTS INT_LOCK (LOCK_KEY CHAR(36),"
        + " REGION VARCHAR(100), CLIENT_ID CHAR(36), CREATED_DATE DATETIME(6) NOT NULL,"
        + " PRIMARY KEY (LOCK_KEY, REGION))");
    setup.features.addAll(List.of("lease", "reentrant", "cancel"));
  }

  private JdbcLockRegistry registry() {
    var repository = new DefaultLockRepository(pool);
    repository.setRegion(setup.run);
    repository.setTimeToLive((int) setup.lease.toMillis());
    repository.setTransactionManager(new DataSourceTransactionManager(pool));
    repository.afterPropertiesSet();
    repository.afterSingletonsInstantiated();
    return new JdbcLockRegistry(repository);
  }

  @Override
  public Hold acquire(Call call) throws InterruptedException {
    Lock lock = registries.get().obtain(call.name);
    if (!lock.tryLock(call.wait.toMillis(), TimeUnit.MILLISECONDS)) return null;
    return new Hold(lock, call.handle != null);
  }

  @Override
  public Boolean renew(Hold hold, Call call) {
    try {
      registries.get().renewLock(call.name);
      return true;
    } catch (IllegalStateException | IllegalMonitorStateException notOwner) {
      return false;
    }
  }

  @Override
  public Boolean release(Hold hold, Call call) {
    try {
      hold.lock.unlock();
      return hold.nested ? null : true;  // a nested unlock does not ask the server
    } catch (ConcurrentModificationException | IllegalMonitorStateException notOwner) {
      return false;
    }
  }
}
