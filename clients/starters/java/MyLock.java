// A lockmark adapter. It can use your project's classes, resources and dependencies, and your own
// build ignores it. Replace ExampleLock with your lock. For a Spring Boot bean or a lock that takes
// a callback, see docs/clients/java.md in lockmark's manual.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import lockmark.Adapter;
import lockmark.Call;
import lockmark.Setup;

public class MyLock extends Adapter<String> {
  private ThreadLocal<ExampleLock> locks;

  /** Takes the server's address from setup, because lockmark may put a proxy in between. */
  @Override
  public void connect(Setup setup) throws Exception {
    locks = ThreadLocal.withInitial(() -> new ExampleLock(setup));
    locks.get().command("PING");
  }

  /** Returns a handle of any type, or null if the lock is still taken after call.wait. */
  @Override
  public String acquire(Call call) throws Exception {
    return locks.get().tryLock(call.name, call.wait, call.lease);
  }

  /** Returns whether the client still owned the lock, or null if your lock does not say. */
  @Override
  public Boolean release(String owner, Call call) throws Exception {
    return locks.get().unlock(call.name, owner);
  }

  /** Optional. Deletes the data of these keys after a run. */
  @Override
  public void wipe(List<String> names) throws Exception {
    for (String name : names) locks.get().command("DEL", name);
  }

  public static void main(String[] args) {
    new MyLock().run();
  }
}

/** A lock on one Redis server that needs no dependencies. Delete it once you call your own. */
class ExampleLock {
  private static final String UNLOCK =
      "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0";

  private final Setup setup;
  private Socket socket;
  private BufferedReader replies;

  ExampleLock(Setup setup) {
    if (!setup.scheme.equals("redis") || setup.tls) {
      throw new IllegalArgumentException(
          "ExampleLock needs a single Redis server without TLS; replace it with your own lock");
    }
    this.setup = setup;
  }

  String tryLock(String name, Duration wait, Duration lease) throws Exception {
    String owner = UUID.randomUUID().toString();
    long deadline = System.nanoTime() + wait.toNanos();
    while (!command("SET", name, owner, "NX", "PX", "" + lease.toMillis()).equals("+OK")) {
      if (System.nanoTime() >= deadline) return null;
      Thread.sleep(10);
    }
    return owner;
  }

  boolean unlock(String name, String owner) throws IOException {
    return command("EVAL", UNLOCK, "1", name, owner).equals(":1");
  }

  /** Sends a command whose reply has one line. */
  String command(String... words) throws IOException {
    var request = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      request.append("$" + word.getBytes(UTF_8).length + "\r\n" + word + "\r\n");
    }
    try {
      if (socket == null) connect();
      socket.getOutputStream().write(request.toString().getBytes(UTF_8));
      String reply = replies.readLine();
      if (reply == null) throw new IOException("Redis closed the connection");
      if (reply.startsWith("-")) throw new IOException(reply.substring(1));
      return reply;
    } catch (IOException error) {
      if (socket != null) socket.close();
      socket = null;
      throw error;
    }
  }

  private void connect() throws IOException {
    socket = new Socket(setup.host, setup.port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) Math.min(1000, setup.lease.toMillis() / 2));
    replies = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    String user = setup.user.isEmpty() ? "default" : setup.user;
    if (!setup.password.isEmpty()) command("AUTH", user, setup.password);
    if (!setup.path.isEmpty()) command("SELECT", setup.path);
  }
}
