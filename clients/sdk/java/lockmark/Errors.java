package lockmark;

import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Turns exceptions into outcomes, and ends the run for an evident mistake in the adapter. */
final class Errors {
  private static final int MOST_TRACES = 50;
  private static final int FUTURES_TO_WATCH = 3;
  private static final long WATCH_MILLIS = 100;

  private final Adapter<?> adapter;
  private final Setup setup;
  private final Set<String> workingOps = ConcurrentHashMap.newKeySet();
  private final Set<List<Object>> tracedPlaces = ConcurrentHashMap.newKeySet();
  private final AtomicInteger futuresToWatch = new AtomicInteger(FUTURES_TO_WATCH);
  private final AtomicBoolean hasFailed = new AtomicBoolean();
  private volatile Traces traces;

  Errors(Adapter<?> adapter, Setup setup) {
    this.adapter = adapter;
    this.setup = setup;
  }

  /** Call this as soon as the adapter has returned. */
  void returned(Call call) {
    call.ended = System.nanoTime();
    if (!hasWorked(call.op)) workingOps.add(call.op);
  }

  /** Call this as soon as the adapter has thrown. */
  void threw(Call call, Throwable error) {
    call.ended = System.nanoTime();
    call.outcome = outcomeOf(call, error);
  }

  boolean hasWorked(String op) {
    return workingOps.contains(op);
  }

  /**
   * Detects an acquire that returns a future instead of waiting for it. A future is also a valid
   * handle, but then it stands for the hold, and does not complete by itself just after the grant.
   */
  void checkHandle(Object handle) {
    if (!(handle instanceof Future<?> future) || futuresToWatch.get() <= 0) return;
    if (future.isDone() || future instanceof Delayed) return;
    futuresToWatch.decrementAndGet();
    try {
      future.get(WATCH_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException | CancellationException
        | InterruptedException inconclusive) {
      return;
    }
    fail("acquire", "returned an unfinished future, which would count as a grant; wait for its"
        + " result with get() or join(), and return null if the lock was not granted");
  }

  String describe(Throwable error) {
    return traces().title(Traces.rootCause(error));
  }

  /** Ends the run with the root cause on the first line, followed by the trace. */
  void fail(Throwable error) {
    String trace = traces().trace(error);
    send(error.getCause() == null ? trace : describe(error) + "\n" + trace);
  }

  /** Ends the run because of a mistake in this method of the adapter. */
  void fail(String method, String mistake) {
    send(adapter.getClass().getName() + "." + method + " " + mistake);
  }

  private void send(String failure) {
    if (!hasFailed.getAndSet(true)) new Message().put("failed", failure).send();
  }

  private Outcome outcomeOf(Call call, Throwable error) {
    if (error instanceof Refused) {
      String why = error.getMessage();
      return "cancelled".equals(why) ? Outcome.cancelled(call) : Outcome.refused(why);
    }
    if (call.cancelled && isInterruption(error)) return Outcome.cancelled(call);
    if (isMistake(call, error)) fail(error);
    return Outcome.doubt(describe(error), firstTrace(call, error));
  }

  /** A library may have a linkage error on a path that only an injected fault reaches. */
  private boolean isMistake(Call call, Throwable error) {
    if (!(error instanceof LinkageError)) return false;
    if (!hasWorked(call.op)) return true;
    boolean isFromInitializer = error instanceof ExceptionInInitializerError
        || error.getCause() instanceof ExceptionInInitializerError;
    StackTraceElement origin = Traces.origin(error);
    return !isFromInitializer && origin != null && traces().isInAdapter(origin);
  }

  /** Prints and returns the trace, or returns null if this type has come from this place before. */
  private String firstTrace(Call call, Throwable error) {
    if (tracedPlaces.size() >= MOST_TRACES) return null;
    Throwable root = Traces.rootCause(error);
    if (!tracedPlaces.add(Arrays.asList(call.op, root.getClass(), Traces.origin(root)))) {
      return null;
    }
    String trace = traces().trace(error);
    System.err.println(call.op + ": " + trace);
    return trace;
  }

  /** Most adapters never need this, so it is not loaded at start-up. */
  private Traces traces() {
    if (traces == null) traces = new Traces(adapter, setup);
    return traces;
  }

  private static boolean isInterruption(Throwable error) {
    for (Throwable link : Traces.chain(error)) {
      if (link instanceof SocketTimeoutException) return false;
      if (link instanceof InterruptedException || link instanceof InterruptedIOException
          || link instanceof ClosedByInterruptException) {
        return true;
      }
    }
    return false;
  }
}
