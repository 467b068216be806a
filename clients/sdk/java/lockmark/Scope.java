package lockmark;

/**
 * One call of {@link ScopedAdapter#withLock}, split into an acquire and a release. This object is
 * the callback. The hold takes place inside it, so no second thread is involved.
 */
final class Scope implements Runnable {
  /** What a client does while it has the lock. */
  interface Holder {
    /** Reports the grant, and returns the release when it is time for that. */
    Call hold(Call acquire);
  }

  private enum State { ACQUIRING, HOLDING, RELEASING, NOT_GRANTED, FAILED }

  private static final String ASYNCHRONOUS =
      "returned before the library had finished its callback; if the library returns a future, wait"
      + " for it with get() or join()";

  private final Errors errors;
  private final Call acquire;
  private final Holder holder;
  private State state = State.ACQUIRING;
  private Call release;

  private Scope(Errors errors, Call acquire, Holder holder) {
    this.errors = errors;
    this.acquire = acquire;
    this.holder = holder;
  }

  /** Returns the ended release, or null if the acquire has ended without the lock. */
  static Call run(Session<?> session, Call acquire, Holder holder) {
    Errors errors = session.errors;
    Scope scope = new Scope(errors, acquire, holder);
    Throwable error = null;
    try {
      if (!acquire.cancelled) ((ScopedAdapter) session.adapter).withLock(acquire, scope);
    } catch (Throwable thrown) {
      error = thrown;
    }
    Call release = scope.leave(error != null);
    if (error != null) {
      errors.threw(release == null ? acquire : release, error);
    } else if (release == null) {
      errors.returned(acquire);
      acquire.outcome = Outcome.notGranted(acquire, session.setup);
    } else {
      errors.returned(release);
      release.outcome = Outcome.UNCONFIRMED;
    }
    return release;
  }

  @Override
  public void run() {
    if (!enter()) return;
    errors.returned(acquire);
    acquire.outcome = Outcome.GRANTED;
    Call next = holder.hold(acquire);
    synchronized (this) {
      release = next;
      state = State.RELEASING;
      notifyAll();
    }
  }

  /** A callback that comes late, or that a retry repeats, returns at once. */
  private synchronized boolean enter() {
    // Once a scope has worked, a late callback is the result of a timeout and not of a mistake.
    if (state == State.NOT_GRANTED && !errors.hasWorked("release")) {
      errors.fail("withLock", ASYNCHRONOUS);
    }
    if (state != State.ACQUIRING) return false;
    state = State.HOLDING;
    return true;
  }

  private synchronized Call leave(boolean threw) {
    if (state == State.ACQUIRING) state = threw ? State.FAILED : State.NOT_GRANTED;
    // The callback is running on a thread of the library, and acts for the client until it ends.
    if (state == State.HOLDING && !threw && !errors.hasWorked("release")) {
      errors.fail("withLock", ASYNCHRONOUS);
    }
    while (state == State.HOLDING) {
      try {
        wait();
      } catch (InterruptedException ignored) {
        // Two threads must not serve the same client.
      }
    }
    return release;
  }
}
