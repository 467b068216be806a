// Applies the job's options to Redisson's configuration. They replace the values in redisson.yaml.
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.function.IntConsumer;
import lockmark.Setup;
import org.redisson.config.BaseConfig;
import org.redisson.config.BaseMasterSlaveServersConfig;
import org.redisson.config.Config;
import org.redisson.config.SingleServerConfig;

final class RedissonOptions {
  private final Setup setup;

  RedissonOptions(Setup setup) { this.setup = setup; }

  void applyTo(Config config, BaseConfig<?> servers) throws ReflectiveOperationException {
    ifSet("connection_pool_size", size -> setPoolSize(servers, size));
    ifSet("subscription_pool_size", size -> setSubscriptionPoolSize(servers, size));
    ifSet("subscriptions_per_connection", servers::setSubscriptionsPerConnection);
    ifSet("retry_attempts", servers::setRetryAttempts);
    ifSet("timeout", servers::setTimeout);
    if (isSet("retry_interval")) setRetryInterval(servers, number("retry_interval"));
    if (isSet("check_synced_replicas")) {
      setter(config, "check_synced_replicas", "setCheckLockSyncedSlaves", boolean.class)
          .invoke(config, Boolean.parseBoolean(setup.option("check_synced_replicas", "")));
    }
    if (isSet("replicas_sync_timeout")) {
      setter(config, "replicas_sync_timeout", "setSlavesSyncTimeout", long.class)
          .invoke(config, number("replicas_sync_timeout"));
    }
  }

  private boolean isSet(String option) { return !setup.option(option, "").isEmpty(); }

  // A count, or a duration in milliseconds.
  private int number(String option) {
    return Integer.parseInt(setup.option(option, "").replace("ms", ""));
  }

  private void ifSet(String option, IntConsumer set) {
    if (isSet(option)) set.accept(number(option));
  }

  // Redisson refuses a pool that is smaller than its number of idle connections.
  private static void setPoolSize(BaseConfig<?> servers, int size) {
    if (servers instanceof SingleServerConfig single) {
      single.setConnectionPoolSize(size);
      single.setConnectionMinimumIdleSize(Math.min(size, single.getConnectionMinimumIdleSize()));
    } else if (servers instanceof BaseMasterSlaveServersConfig<?> several) {
      several.setMasterConnectionPoolSize(size);
      several.setSlaveConnectionPoolSize(size);
      several.setMasterConnectionMinimumIdleSize(
          Math.min(size, several.getMasterConnectionMinimumIdleSize()));
      several.setSlaveConnectionMinimumIdleSize(
          Math.min(size, several.getSlaveConnectionMinimumIdleSize()));
    }
  }

  private static void setSubscriptionPoolSize(BaseConfig<?> servers, int size) {
    if (servers instanceof SingleServerConfig single) {
      single.setSubscriptionConnectionPoolSize(size);
    } else if (servers instanceof BaseMasterSlaveServersConfig<?> several) {
      several.setSubscriptionConnectionPoolSize(size);
    }
  }

  // Newer versions have a delay strategy in place of the interval.
  private void setRetryInterval(BaseConfig<?> servers, int millis)
      throws ReflectiveOperationException {
    try {
      Class<?> strategy = Class.forName("org.redisson.config.DelayStrategy");
      Object delay = Class.forName("org.redisson.config.ConstantDelay")
          .getConstructor(Duration.class).newInstance(Duration.ofMillis(millis));
      setter(servers, "retry_interval", "setRetryDelay", strategy).invoke(servers, delay);
    } catch (ClassNotFoundException olderVersion) {
      setter(servers, "retry_interval", "setRetryInterval", int.class).invoke(servers, millis);
    }
  }

  private static Method setter(Object target, String option, String name, Class<?> type) {
    try {
      return target.getClass().getMethod(name, type);
    } catch (NoSuchMethodException e) {
      throw new IllegalArgumentException("options." + option + ": this version of Redisson has no "
          + name + "; remove the option, or use redisson@4.7.0");
    }
  }
}
