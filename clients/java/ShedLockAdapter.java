// ShedLock on a connection pool. On MySQL it uses the plain JDBC provider and this machine's clock.
// On PostgreSQL it uses Spring's JDBC template and the server's clock.
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TimeZone;
import javax.sql.DataSource;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.mariadb.jdbc.MariaDbPoolDataSource;
import org.springframework.jdbc.core.JdbcTemplate;

public final class ShedLockAdapter extends Adapter<SimpleLock> {
  private Setup setup;
  private DataSource pool;
  private LockProvider provider;
  private String table;
  private String rowPrefix;
  private boolean ours;  // the table is this run's alone

  public static void main(String[] args) { new ShedLockAdapter().run(); }

  @Override
  public void connect(Setup setup) throws Exception {
    this.setup = setup;
    ours = setup.option("table", "").isEmpty();
    boolean postgres = setup.scheme.startsWith("postgres");
    String suffix = postgres ? "_lease_row" : "_shedlock";
    String run = setup.prefix + "lockmark_" + setup.run;
    String quote = postgres ? "\"" : "`";
    if (ours && (run + suffix).length() > 63) {
      throw new IllegalArgumentException("the table name is too long; use a shorter prefix");
    }
    table = setup.option("table", quote + run.replace(quote, quote + quote) + suffix + quote);
    // Rows in the user's table carry the run's id, so that they cannot be the application's locks.
    rowPrefix = ours ? "" : run + "_";
    String hosts = String.join(",", setup.hosts) + "/" + setup.path;
    if (postgres) {
      usePostgres(hosts);
    } else {
      useMySql(hosts);
    }
    setup.features.add("lease");
    setup.features.remove("server-side wait");
    setup.version = "ShedLock " + versionOf(JdbcTemplateLockProvider.class);
  }

  private int poolSize() {
    return Integer.parseInt(setup.option("pool_size", String.valueOf(Math.max(1, setup.clients))));
  }

  private long connectMillis() { return Math.max(500, setup.connectTimeout.toMillis()); }

  private DataSource driverPool(String url) throws Exception {
    MariaDbPoolDataSource mariadb = new MariaDbPoolDataSource();
    mariadb.setUser(setup.user);
    mariadb.setPassword(setup.password);
    // Setting the URL opens the pool, so the login must be complete by then.
    mariadb.setUrl(url + "&minPoolSize=1&maxPoolSize=" + poolSize());
    return mariadb;
  }

  private DataSource hikariPool(String url) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(url);
    config.setUsername(setup.user);
    config.setPassword(setup.password);
    config.setMinimumIdle(1);
    config.setMaximumPoolSize(poolSize());
    config.setConnectionTimeout(connectMillis());
    return new HikariDataSource(config);
  }

  private String sslMode(String unverified) {
    if (!setup.tls) return "disable";
    return setup.tlsVerify ? "verify-full" : unverified;
  }

  private void useMySql(String hosts) throws Exception {
    // Without TLS, MySQL's first login of a user needs the server's RSA key.
    String url = "jdbc:mariadb://" + hosts + "?allowPublicKeyRetrieval=true&connectTimeout="
        + connectMillis() + "&sslMode=" + sslMode("trust");
    // The driver's own pool stalls if clients have to wait for its connections.
    pool = setup.option("pool_size", "").isEmpty() ? driverPool(url) : hikariPool(url);
    execute("CREATE TABLE IF NOT EXISTS " + table + "(name VARCHAR(64) NOT NULL PRIMARY KEY,"
        + " lock_until TIMESTAMP(3) NOT NULL,"
        + " locked_at TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3),"
        + " locked_by VARCHAR(255) NOT NULL)");
    try {
      provider = (LockProvider) Class
          .forName("net.javacrumbs.shedlock.provider.jdbc.JdbcLockProvider")
          .getConstructor(DataSource.class, String.class).newInstance(pool, table);
    } catch (ClassNotFoundException notBuiltForVersion7) {
      provider = new JdbcTemplateLockProvider(pool, table);
    }
  }

  // ShedLock uses UTC times without a zone, and PostgreSQL reads them in the session's time zone,
  // which is this program's. The token column belongs to postgres/lease_row.
  private void usePostgres(String hosts) throws Exception {
    TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
    pool = hikariPool("jdbc:postgresql://" + hosts + "?targetServerType=primary&sslmode="
        + sslMode("require")
        + (setup.tlsVerify ? "&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory" : ""));
    execute("CREATE TABLE IF NOT EXISTS " + table + "(name text COLLATE \"C\" PRIMARY KEY,"
        + " lock_until timestamptz NOT NULL, locked_at timestamptz NOT NULL,"
        + " locked_by text NOT NULL, token bigint NOT NULL DEFAULT 0)");
    provider = new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
        .withJdbcTemplate(new JdbcTemplate(pool)).withTableName(table).usingDbTime().build());
  }

  private void execute(String statement) throws Exception {
    try (Connection c = pool.getConnection(); Statement s = c.createStatement()) {
      s.execute(statement);
    }
  }

  @Override
  public SimpleLock acquire(Call call) {
    var wanted =
        new LockConfiguration(Instant.now(), rowPrefix + call.key, call.lease, Duration.ZERO);
    return provider.lock(wanted).orElse(null);
  }

  @Override
  public Boolean renew(SimpleLock lock, Call call) {
    try {
      Optional<SimpleLock> extended = lock.extend(call.lease, Duration.ZERO);
      call.handle = extended.orElse(lock);
      return extended.isPresent();
    } catch (IllegalStateException invalidatedByFailedRenewal) {
      return false;
    }
  }

  @Override
  public Boolean release(SimpleLock lock, Call call) {
    try {
      lock.unlock();
      return null;
    } catch (IllegalStateException invalidatedByFailedRenewal) {
      return false;
    }
  }

  @Override
  public void wipe(List<String> names) throws Exception {
    if (ours) {
      execute("DROP TABLE IF EXISTS " + table);
      return;
    }
    try (Connection c = pool.getConnection();
         PreparedStatement s = c.prepareStatement("DELETE FROM " + table + " WHERE name=?")) {
      for (String name : names) {
        s.setString(1, rowPrefix + name.substring(setup.prefix.length()));
        s.execute();
      }
    }
  }

  @Override
  public void close() throws Exception {
    if (pool instanceof AutoCloseable closing) closing.close();
  }
}
