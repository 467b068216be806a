package lockmark;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The thread of one lock owner. It serves the owner's requests, and runs its cycles in between. */
final class Client<H> implements Runnable {
  final Session<H> session;
  final Alarm alarm = new Alarm();
  final Handles<H> handles;
  /** Null unless the adapter is a {@link ScopedAdapter}. */
  final ScopeStack<H> scopes;

  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
  private volatile CycleRunner runner;

  private Client(Session<H> session) {
    this.session = session;
    handles = new Handles<>(session);
    scopes = session.adapter instanceof ScopedAdapter ? new ScopeStack<>(this) : null;
  }

  static <H> Client<H> start(Session<H> session, int number) {
    Client<H> client = new Client<>(session);
    new Thread(client, "client-".concat(Integer.toString(number))).start();
    return client;
  }

  void add(Call call) {
    calls.add(call);
    alarm.ring();
  }

  /** Must precede the runner's first cycle, which wakes the client. */
  void setRunner(CycleRunner runner) {
    this.runner = runner;
  }

  @Override
  public void run() {
    Alarm.reduceTimerSlack();
    try {
      while (true) {
        Call call = calls.poll();
        if (call != null) {
          serve(call);
        } else if (runner != null) {
          runner.step();
        } else {
          alarm.sleep(Alarm.FOREVER);
        }
      }
    } catch (Throwable error) { // such as OutOfMemoryError
      session.errors.fail(error);
    }
  }

  /** Waits for the next request. */
  Call take() {
    while (calls.isEmpty()) alarm.sleep(Alarm.FOREVER);
    return calls.remove();
  }

  void serve(Call call) {
    if (scopes != null && !call.op.equals("wipe")) {
      scopes.serve(call);
      return;
    }
    call.begin();
    switch (call.op) {
      case "acquire" -> handles.acquire(call);
      case "release" -> handles.release(call);
      case "renew" -> handles.renew(call);
      default -> handles.wipe(call);
    }
    reply(call);
  }

  void reply(Call call) {
    call.end();
    session.cancellable.remove(call.id);
    Message reply = call.outcome.toMessage();
    boolean extendsHold = call.op.equals("acquire") || call.op.equals("renew");
    if (extendsHold && call.outcome.isGranted()) describeGrant(call, reply);
    reply.put("id", call.id).put("received", call.received).put("began", call.began);
    reply.put("ended", call.ended).put("sent", System.nanoTime()).send();
    call.replySent();
  }

  private void describeGrant(Call call, Message reply) {
    var features = session.setup.features;
    if (call.token != 0) reply.put("token", call.token);
    if (call.valid != null) {
      reply.put("valid_ms", call.valid.toMillis());
    } else if (features.contains("lease") && !features.contains("watchdog")) {
      var fixedLease = session.setup.fixedLease;
      reply.put("valid_ms", (fixedLease != null ? fixedLease : call.lease).toMillis());
    }
  }
}
