package lockmark;

/**
 * An adapter for a lock that is held for the length of a block or a callback. Extend this class,
 * implement {@link #withLock}, and call {@link #run}. See docs/clients/java.md.
 */
public abstract class ScopedAdapter extends Adapter<Object> {
  /**
   * Acquires the lock, runs {@code hold}, and releases the lock. {@code hold} returns when it is
   * time to release. If the lock is not granted, return without running it.
   *
   * <p>An exception counts for the acquire before {@code hold}, and for the release after it. Throw
   * {@code new Refused("not_owner")} if the release finds that the lock was lost. To implement
   * {@link #renew}, store its handle in {@code call.handle} before running {@code hold}.
   */
  public abstract void withLock(Call call, Runnable hold) throws Exception;

  @Override
  public final Object acquire(Call call) {
    throw new UnsupportedOperationException("a scoped adapter has only withLock");
  }

  @Override
  public final Boolean release(Object handle, Call call) {
    throw new UnsupportedOperationException("a scoped adapter has only withLock");
  }
}
