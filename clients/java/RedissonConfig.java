// Redisson's configuration: the user's redisson.yaml or Redisson's defaults, with the target's
// addresses and credentials.
import java.io.File;
import java.lang.reflect.Method;
import java.util.List;
import lockmark.Setup;
// NatMapper is in org.redisson.api before version 4, and in org.redisson.config since.
import org.redisson.api.*;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.*;
import org.redisson.misc.RedisURI;

final class RedissonConfig {
  private static final List<String> MODES = List.of(
      "SingleServer", "ReplicatedServers", "ClusterServers", "SentinelServers",
      "MasterSlaveServers");
  // For a quick start. Redisson's defaults are 48 threads and 24 idle connections.
  private static final int THREADS = 2;
  private static final int NETTY_THREADS = 4;
  private static final int IDLE_CONNECTIONS = 4;

  static Config of(Setup setup) throws ReflectiveOperationException {
    String file = setup.option("config", "");
    Config config = file.isEmpty() ? preset(setup) : load(file);
    BaseConfig<?> servers = serversOf(config);
    setAddresses(servers, setup);
    new RedissonOptions(setup).applyTo(config, servers);
    // Redisson 4 logs a warning for some of these setters, so call them only if necessary.
    boolean anonymous =
        (setup.user + setup.password + setup.sentinelUser + setup.sentinelPassword).isEmpty();
    if (anonymous && file.isEmpty()) return config;
    for (Object level : List.of(config, servers)) {
      setIfPresent(level, "setUsername", setup.user);
      setIfPresent(level, "setPassword", setup.password);
    }
    setIfPresent(servers, "setSentinelUsername", setup.sentinelUser);
    setIfPresent(servers, "setSentinelPassword", setup.sentinelPassword);
    return config;
  }

  private static Config preset(Setup setup) throws ReflectiveOperationException {
    Config config = new Config();
    if (setup.scheme.endsWith("+cluster")) {
      config.useClusterServers();
    } else if (setup.scheme.endsWith("+sentinel")) {
      config.useSentinelServers().setCheckSentinelsList(setup.hosts.size() > 1);
    } else {
      config.useSingleServer();
    }
    if ("1".equals(System.getenv("LOCKMARK_QUICK_START"))) shortenStartUp(config);
    return config;
  }

  private static void shortenStartUp(Config config) throws ReflectiveOperationException {
    config.setCodec(StringCodec.INSTANCE).setThreads(THREADS).setNettyThreads(NETTY_THREADS);
    BaseConfig<?> servers = serversOf(config);
    if (servers instanceof SingleServerConfig single) {
      single.setConnectionMinimumIdleSize(IDLE_CONNECTIONS);
    } else if (servers instanceof BaseMasterSlaveServersConfig<?> several) {
      several.setMasterConnectionMinimumIdleSize(IDLE_CONNECTIONS);
      several.setSlaveConnectionMinimumIdleSize(IDLE_CONNECTIONS);
    }
  }

  private static Config load(String file) {
    try {
      return Config.fromYAML(new File(file));
    } catch (Exception error) {
      // The later lines of the message quote the file, which may contain a password.
      String reason = error.toString().lines().findFirst().orElse("");
      throw new IllegalArgumentException("cannot load " + file + ": " + reason);
    }
  }

  // Config has no public way to ask for its mode.
  private static BaseConfig<?> serversOf(Config config) throws ReflectiveOperationException {
    for (String mode : MODES) {
      String name = "get" + mode + "Config";
      Method getter;
      try {
        getter = Config.class.getDeclaredMethod(name);
      } catch (NoSuchMethodException e) {
        throw new IllegalStateException(
            "cannot read the server mode, because this version of Redisson has no Config." + name
            + "; use redisson@4.7.0 or earlier");
      }
      getter.setAccessible(true);
      if (getter.invoke(config) instanceof BaseConfig<?> servers) return servers;
    }
    return config.useSingleServer();
  }

  private static void setAddresses(BaseConfig<?> servers, Setup setup) {
    String scheme = setup.tls ? "rediss://" : "redis://";
    String[] addresses = setup.hosts.stream().map(scheme::concat).toArray(String[]::new);
    if (servers instanceof SingleServerConfig single) {
      single.setAddress(addresses[0]).setDatabase(database(setup));
    } else if (servers instanceof ReplicatedServersConfig replicated) {
      replicated.getNodeAddresses().clear();
      replicated.addNodeAddress(addresses).setDatabase(database(setup));
    } else if (servers instanceof ClusterServersConfig cluster) {
      if (!setup.path.matches("0*")) {
        throw new IllegalArgumentException(
            "exec/redisson uses only database 0 of a Cluster; remove /" + setup.path
            + " from the URL");
      }
      cluster.getNodeAddresses().clear();
      cluster.addNodeAddress(addresses).setNatMapper(nat(setup));
    } else if (servers instanceof SentinelServersConfig sentinel) {
      sentinel.getSentinelAddresses().clear();
      String[] path = setup.path.split("/");
      sentinel.addSentinelAddress(addresses).setMasterName(path[0]).setNatMapper(nat(setup));
      if (path.length > 1) sentinel.setDatabase(Integer.parseInt(path[1]));
    } else if (servers instanceof MasterSlaveServersConfig fixed) {
      fixed.getSlaveAddresses().clear();
      fixed.setMasterAddress(addresses[0]).setDatabase(database(setup));
    }
  }

  private static int database(Setup setup) {
    if (setup.scheme.contains("+")) {
      throw new IllegalArgumentException(
          "the mode in options.config does not fit a " + setup.scheme + " target");
    }
    return setup.path.isEmpty() ? 0 : Integer.parseInt(setup.path);
  }

  private static NatMapper nat(Setup setup) {
    return uri -> {
      String reachable = setup.nat.get(uri.getHost() + ":" + uri.getPort());
      if (reachable == null) return uri;
      return new RedisURI((setup.tls ? "rediss://" : "redis://") + reachable);
    };
  }

  private static void setIfPresent(Object target, String setter, String value)
      throws ReflectiveOperationException {
    try {
      String orNull = value.isEmpty() ? null : value;
      target.getClass().getMethod(setter, String.class).invoke(target, orNull);
    } catch (NoSuchMethodException e) {
      // This version or mode has no such setting.
    }
  }
}
