// ShedLock's JDBC template provider on MySQL with the server's clock. The shipped client uses its
// own clock on MySQL.
import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;

public final class ShedLockDbTime extends Adapter<SimpleLock> {
  private LockProvider provider;

  public static void main(String[] args) { new ShedLockDbTime().run(); }

  @Override
  public void connect(Setup setup) {
    var pool = new HikariDataSource();
    pool.setJdbcUrl("jdbc:mariadb://" + setup.hosts.get(0) + "/" + setup.path);
    pool.setUsername(setup.user);
    pool.setPassword(setup.password);
    pool.setMinimumIdle(1);
    var template = new JdbcTemplate(pool);
    template.execute("CREATE TABLE IF NOT EXISTS shedlock (name VARCHAR(255) PRIMARY KEY,"
        + " lock_until TIMESTAMP(3) NULL, locked_at TIMESTAMP(3) NULL, locked_by VARCHAR(255))");
    provider = new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
        .withJdbcTemplate(template).usingDbTime().build());
    setup.features.add("lease");
    setup.features.remove("server-side wait");
  }

  @Override
  public SimpleLock acquire(Call call) {
    return provider.lock(new LockConfiguration(call.name, call.lease, Duration.ZERO)).orElse(null);
  }

  @Override
  public Boolean release(SimpleLock lock, Call call) {
    try {
      lock.unlock();
      return null;
    } catch (IllegalStateException alreadyReleased) {
      return false;
    }
  }
}
