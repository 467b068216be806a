// A PostgreSQL advisory lock. Replace the method bodies with calls to your own lock.
// Run it with: lockmark audit --on local:postgres --client MyLock.java
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicReference;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;

// The lock belongs to a connection, so the handle keeps that connection until the release.
public class MyLock extends Adapter<AtomicReference<Connection>> {
  static final String TRY_LOCK = "SELECT pg_try_advisory_lock(hashtextextended(?, 0))";
  static final String UNLOCK = "SELECT pg_advisory_unlock(hashtextextended(?, 0))";

  private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();
  private Setup setup;

  @Override
  public void connect(Setup setup) throws SQLException {
    this.setup = setup;
    idle.push(open());
    setup.features.add("session-bound");
  }

  @Override
  public AtomicReference<Connection> acquire(Call call) throws Exception {
    long deadline = System.nanoTime() + call.wait.toNanos();
    Connection connection = idle.poll();
    if (connection == null) connection = open();
    while (!query(connection, TRY_LOCK, call.name)) {
      if (System.nanoTime() >= deadline) {
        idle.push(connection);
        return null;
      }
      Thread.sleep(10);
    }
    return new AtomicReference<>(connection);
  }

  @Override
  public Boolean release(AtomicReference<Connection> hold, Call call) throws SQLException {
    Connection connection = hold.getAndSet(null);
    if (connection == null) return false;
    boolean owned = query(connection, UNLOCK, call.name);
    idle.push(connection);
    return owned;
  }

  private Connection open() throws SQLException {
    String url = "jdbc:postgresql://" + setup.hosts.get(0) + "/" + setup.path
        + "?connectTimeout=2&socketTimeout=2&sslmode="
        + (!setup.tls ? "disable" : setup.tlsVerify ? "verify-full" : "require");
    return DriverManager.getConnection(url, setup.user, setup.password);
  }

  private static boolean query(Connection connection, String sql, String name) throws SQLException {
    try (var statement = connection.prepareStatement(sql)) {
      statement.setString(1, name);
      var rows = statement.executeQuery();
      return rows.next() && rows.getBoolean(1);
    } catch (SQLException error) {
      // The connection may hold the lock now. Closing it frees the lock.
      connection.close();
      throw error;
    }
  }

  public static void main(String[] args) {
    new MyLock().run();
  }
}
