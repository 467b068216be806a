package lockmark;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The server and the settings of this process. */
public final class Setup {
  public final String url;
  public final String scheme;
  /** Every address, as "host:port". {@link #host} and {@link #port} are those of the first. */
  public final List<String> hosts;
  public final String host;
  public final int port;
  public final String user;
  public final String password;
  public final String path;
  public final String sentinelUser;
  public final String sentinelPassword;
  public final boolean tls;
  public final boolean tlsVerify;
  public final String tlsCa;
  public final Map<String, String> tlsNames;
  public final Map<String, String> nat;
  public final Map<String, String> options;
  public final String run;
  public final String prefix;
  public final String instance;
  public final int clients;
  public final Duration lease;
  public final Duration sessionTimeout;
  public final Duration connectTimeout;

  /** {@link Adapter#connect} may change the features, the version and the label. */
  public final Set<String> features = new TreeSet<>();
  public String version = "";
  public String label = "";
  /** If the library ignores {@link Call#lease}, set this to the lease that it uses. */
  public Duration fixedLease;

  final Set<String> unreadOptions;

  Setup(Json hello) {
    Json server = hello.object("server");
    url = hello.text("target");
    scheme = server.text("scheme");
    hosts = server.texts("hosts");
    String first = hosts.isEmpty() ? ":0" : hosts.get(0);
    int colon = first.lastIndexOf(':');
    host = first.substring(0, colon).replace("[", "").replace("]", "");
    port = Integer.parseInt(first.substring(colon + 1));
    user = server.text("user");
    password = server.text("password");
    path = server.text("path");
    sentinelUser = server.text("sentinel_user");
    sentinelPassword = server.text("sentinel_password");
    tls = server.flag("tls");
    tlsVerify = server.flag("tls_verify");
    tlsCa = server.text("tls_ca");
    tlsNames = server.object("tls_names").textFields();
    nat = server.object("nat").textFields();
    var tracked = new TrackedOptions(hello.object("options").textFields());
    options = tracked;
    unreadOptions = tracked.unread;
    run = hello.text("run");
    prefix = hello.text("prefix");
    instance = hello.text("instance");
    clients = (int) hello.number("clients");
    lease = millis(hello.number("lease_ms"), 30_000);
    sessionTimeout = millis(hello.number("session_ms"), 10_000);
    connectTimeout = millis(hello.number("within_ms"), 5_000);
    features.add("server-side wait");
    if (scheme.startsWith("redis")) features.add("lease");
    if (scheme.equals("zookeeper") || scheme.equals("etcd")) {
      features.addAll(List.of("session-bound", "session timeout"));
    }
  }

  /** Returns the value of an option, or {@code preset} if it is missing or empty. */
  public String option(String name, String preset) {
    String value = options.get(name);
    return value == null || value.isEmpty() ? preset : value;
  }

  /** Reports that the session was lost or is working again. Any thread may call this. */
  public void alive(boolean alive) {
    new Message().put("alive", alive).send();
  }

  private static Duration millis(long value, long preset) {
    return Duration.ofMillis(value == 0 ? preset : value);
  }
}
