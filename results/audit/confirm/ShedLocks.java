import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** ShedLock on PostgreSQL, with the JDBC template provider and the database's clock. */
final class ShedLocks {
  private final LockProvider provider;

  ShedLocks(String address) {
    var jdbc = new JdbcTemplate(
        new DriverManagerDataSource("jdbc:postgresql://" + address + "/postgres?user=postgres"));
    jdbc.execute("CREATE TABLE IF NOT EXISTS shedlock(name VARCHAR(64) PRIMARY KEY,"
        + " lock_until TIMESTAMP NOT NULL, locked_at TIMESTAMP NOT NULL,"
        + " locked_by VARCHAR(255) NOT NULL)");
    provider = new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
        .withJdbcTemplate(jdbc).usingDbTime().build());
  }

  Optional<SimpleLock> lock(String name, int seconds) {
    return provider.lock(
        new LockConfiguration(Instant.now(), name, Duration.ofSeconds(seconds), Duration.ZERO));
  }
}
