package lockmark;

import java.time.Duration;

/** One call to the adapter, for a request or within a planned cycle. */
public final class Call {
  /** The key's name on the server. {@link #key} is the same name without the prefix. */
  public final String name;
  public final String key;
  public final int client;
  public final boolean shared;
  public final Duration lease;
  public final Duration wait;
  public final Duration grace;

  /** The client's latest handle for this key, or null. {@link Adapter#renew} may replace it. */
  public Object handle;
  /** Set this to report a fencing token. */
  public long token;
  /** Set this to report the remaining lease. */
  public Duration valid;

  final Json request;
  final String op;
  final long id;
  final long received;
  volatile boolean cancelled;
  long began;
  long ended;
  Outcome outcome;
  private Thread caller;
  private boolean holds; // an acquire: its grant has been sent
  private boolean lost;
  private boolean replied;

  Call(Json request, Setup setup, long received) {
    this.request = request;
    this.received = received;
    op = request.text("op");
    id = request.number("id");
    key = request.text("name");
    name = setup.prefix.concat(key);
    client = (int) request.number("client");
    shared = request.flag("shared");
    lease = Duration.ofMillis(request.number("lease_ms"));
    wait = Duration.ofMillis(request.number("wait_ms"));
    grace = Duration.ofMillis(request.number("grace_ms"));
    holds = !op.equals("acquire");
  }

  /** A call within a cycle, which has no request and is never cancelled. */
  Call(String op, Cycle cycle, int client, Duration lease, Duration wait, Duration grace) {
    this.op = op;
    this.client = client;
    this.lease = lease;
    this.wait = wait;
    this.grace = grace;
    key = cycle.key();
    name = cycle.name();
    shared = cycle.shared();
    request = Json.EMPTY;
    id = 0;
    received = 0;
  }

  /** Reports that the library said this lock was lost. Any thread may call this at any time. */
  public synchronized void lost() {
    lost = true;
    if (holds) {
      new Message().put("lost", request.number("key")).put("client", client).send();
    }
  }

  boolean isFor(Call other) {
    return key.equals(other.key) && shared == other.shared;
  }

  /** Ends the call without calling the adapter. */
  void skip(Outcome outcome) {
    this.outcome = outcome;
    ended = System.nanoTime();
  }

  synchronized void replySent() {
    replied = true;
    notifyAll();
    if (holds || !outcome.isGranted()) return;
    holds = true;
    if (lost) lost();
  }

  synchronized void awaitReply() {
    while (!replied) {
      try {
        wait();
      } catch (InterruptedException ignored) {
        // A library interrupted its former caller. The client's requests must stay in order.
      }
    }
  }

  synchronized void begin() {
    caller = Thread.currentThread();
    began = System.nanoTime();
  }

  synchronized void cancel() {
    cancelled = true;
    if (caller != null) caller.interrupt();
  }

  /** Clears the interrupt flag, so that a cancellation cannot affect the client's next call. */
  synchronized void end() {
    caller = null;
    Thread.interrupted();
  }
}
