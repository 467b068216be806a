package lockmark;

import java.util.List;

/**
 * A lock client whose held locks are identified by handles of type {@code H}. Extend this class and
 * call {@link #run}. Each client calls the methods from its own thread. An exception other than
 * {@link Refused} means that the outcome is unknown.
 *
 * <p>Loading this class redirects {@code System.out} to standard error, because the protocol needs
 * standard output for itself. See docs/reference/adapter-helpers.md.
 */
public abstract class Adapter<H> {
  static {
    System.setOut(System.err);
  }

  /** Connects to the server in {@code setup}. */
  public void connect(Setup setup) throws Exception {}

  /** Returns a handle, or null without the lock. A cancellation interrupts the thread. */
  public abstract H acquire(Call call) throws Exception;

  /**
   * Returns whether the client still owned the lock, or null if the library does not say. A
   * cancellation interrupts the thread. A release that throws keeps its handle. An audit may also
   * pass a handle that was already released.
   */
  public abstract Boolean release(H handle, Call call) throws Exception;

  /** Extends the lease to {@code call.lease} from now. The result is as for {@link #release}. */
  public Boolean renew(H handle, Call call) throws Exception {
    throw new UnsupportedOperationException("the adapter has no renew method");
  }

  /** Deletes the data of these keys from the server. */
  public void wipe(List<String> names) throws Exception {}

  /** Disconnects. The process exits after two seconds at most. */
  public void close() throws Exception {}

  /** Serves lockmark's requests until it closes the adapter, then exits the process. */
  public final void run() {
    Session.run(this);
  }

  /** Returns the version of the library that contains this class. */
  public static String versionOf(Class<?> type) {
    String declared = type.getPackage().getImplementationVersion();
    if (declared != null) return declared;
    String jar = type.getProtectionDomain().getCodeSource().getLocation().getPath();
    return jar.replaceAll(".*-([0-9][^/]*)\\.jar$", "$1");
  }
}
