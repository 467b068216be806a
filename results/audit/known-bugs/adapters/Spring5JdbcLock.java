// Spring Integration 5's JdbcLockRegistry on MySQL. SpringJdbcLock.java needs version 6. Each
// client has its own registry, as separate applications would. It runs in autocommit mode, or with
// options.transactions=true in the transactions that the repository's annotations ask for.
import com.zaxxer.hikari.HikariDataSource;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.jdbc.lock.LockRepository;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;

public final class Spring5JdbcLock extends Adapter<Lock> {
  private final ThreadLocal<JdbcLockRegistry> registries = ThreadLocal.withInitial(this::registry);
  private final HikariDataSource pool = new HikariDataSource();
  private Setup setup;

  public static void main(String[] args) { new Spring5JdbcLock().run(); }

  @Override
  public void connect(Setup setup) {
    this.setup = setup;
    // Spring 5.0 has no error codes for MariaDB, and would not recognize a duplicate key.
    pool.setJdbcUrl(
        "jdbc:mariadb://" + setup.hosts.get(0) + "/" + setup.path + "?useMysqlMetadata=true");
    pool.setUsername(setup.user);
    pool.setPassword(setup.password);
    pool.setMinimumIdle(1);
    new JdbcTemplate(pool).execute("CREATE TABLE IF NOT EXISTS INT_LOCK (LOCK_KEY CHAR(36),"
        + " REGION VARCHAR(100), CLIENT_ID CHAR(36), CREATED_DATE DATETIME(6) NOT NULL,"
        + " PRIMARY KEY (LOCK_KEY, REGION))");
    setup.features.addAll(List.of("lease", "reentrant"));
  }

  private JdbcLockRegistry registry() {
    var repository = new DefaultLockRepository(pool);
    repository.setRegion(setup.run);
    repository.setTimeToLive((int) setup.lease.toMillis());
    repository.afterPropertiesSet();
    if (!setup.option("transactions", "false").equals("true")) {
      return new JdbcLockRegistry(repository);
    }
    var proxy = new ProxyFactory(repository);
    proxy.addAdvice(new TransactionInterceptor(
        new DataSourceTransactionManager(pool), new AnnotationTransactionAttributeSource()));
    return new JdbcLockRegistry((LockRepository) proxy.getProxy());
  }

  @Override
  public Lock acquire(Call call) throws InterruptedException {
    Lock lock = registries.get().obtain(call.name);
    return lock.tryLock(call.wait.toMillis(), TimeUnit.MILLISECONDS) ? lock : null;
  }

  @Override
  public Boolean release(Lock lock, Call call) {
    try {
      lock.unlock();
      return null;
    } catch (IllegalMonitorStateException notOwner) {
      return false;
    }
  }
}
