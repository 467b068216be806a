package lockmark;

import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Turns the requests of one lock owner into adapter calls and their results into replies. */
final class Client<H> implements Runnable {
  final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
  private final Session<H> session;
  private final Adapter<H> adapter;
  private final Set<String> features;
  private final Map<String, Deque<H>> exclusiveHandles = new HashMap<>();
  private final Map<String, Deque<H>> sharedHandles = new HashMap<>();

  Client(Session<H> session) {
    this.session = session;
    adapter = session.adapter;
    features = session.setup.features;
  }

  @Override
  public void run() {
    while (true) {
      try {
        serve(calls.take());
      } catch (InterruptedException ignored) {
        // A library interrupted its former caller. The client still has to serve requests.
      }
    }
  }

  private void serve(Call call) {
    call.begin();
    long began = System.nanoTime();
    Message reply;
    try {
      reply = invoke(call);
    } catch (Throwable error) {
      reply = failure(call, error);
    }
    long ended = System.nanoTime();
    call.end();
    session.acquires.remove(call.id);
    reply.put("id", call.id).put("received", call.received).put("began", began);
    reply.put("ended", ended).put("sent", System.nanoTime()).send();
  }

  private Message invoke(Call call) throws Exception {
    if (call.op.equals("wipe")) {
      adapter.wipe(call.request.texts("names").stream().map(session.setup.prefix::concat).toList());
      return granted();
    }
    Map<String, Deque<H>> handles = call.shared ? sharedHandles : exclusiveHandles;
    Deque<H> held = handles.get(call.key);
    if (held != null) call.handle = held.peek();
    if (call.op.equals("acquire")) return acquire(call, handles);
    if (held == null) return refused("not_owner");
    if (call.op.equals("renew")) return renew(call, held);
    Boolean owned = adapter.release(held.peek(), call);
    held.pop();
    if (held.isEmpty()) handles.remove(call.key);
    return ifOwned(owned, granted());
  }

  private Message acquire(Call call, Map<String, Deque<H>> handles) throws Exception {
    H handle = call.cancelled ? null : adapter.acquire(call);
    if (handle == null || Boolean.FALSE.equals(handle)) {
      if (call.cancelled) return refused("cancelled");
      return refused(features.contains("server-side wait") ? "deadline" : "busy");
    }
    if (call.handle == null || !features.contains("reentrant")) {
      handles.put(call.key, new ArrayDeque<>(1));
    }
    handles.get(call.key).push(handle);
    return grant(call);
  }

  @SuppressWarnings("unchecked")
  private Message renew(Call call, Deque<H> held) throws Exception {
    Boolean owned = adapter.renew(held.peek(), call);
    if (call.handle != null) {
      held.pop();
      held.push((H) call.handle);
    }
    return ifOwned(owned, grant(call));
  }

  private Message grant(Call call) {
    Message reply = granted();
    if (call.token != 0) reply.put("token", call.token);
    if (call.valid != null) return reply.put("valid_ms", call.valid.toMillis());
    boolean expires = features.contains("lease") && !features.contains("watchdog");
    return expires ? reply.put("valid_ms", call.lease.toMillis()) : reply;
  }

  private Message failure(Call call, Throwable error) {
    if (error instanceof Refused) return refused(error.getMessage());
    if (call.cancelled && isInterruption(error)) return refused("cancelled");
    String text = session.setup.describe(error);
    System.err.println(call.op + ": " + text);
    return new Message().put("outcome", "doubt").put("why", "lost").put("error", text);
  }

  private static boolean isInterruption(Throwable error) {
    if (error == null || error instanceof SocketTimeoutException) return false;
    return error instanceof InterruptedException || error instanceof InterruptedIOException
        || error instanceof ClosedByInterruptException || isInterruption(error.getCause());
  }

  private static Message ifOwned(Boolean owned, Message granted) {
    if (owned == null) return granted.put("confirmed", false);
    return owned ? granted : refused("not_owner");
  }

  private static Message granted() {
    return new Message().put("outcome", "granted");
  }

  private static Message refused(String why) {
    return new Message().put("outcome", "refused").put("why", why);
  }
}
