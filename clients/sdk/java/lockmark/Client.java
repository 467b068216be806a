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
  private Call lastRelease;
  private H releasedHandle;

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
    session.cancellable.remove(call.id);
    reply.put("id", call.id).put("received", call.received).put("began", began);
    reply.put("ended", ended).put("sent", System.nanoTime()).send();
    if (call.acquired) call.grantSent();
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
    if (held == null && !usesOldHandle(call)) return refused("not_owner").put("called", false);
    H handle = held == null ? releasedHandle : held.peek();
    call.handle = handle;
    if (call.op.equals("renew")) return renew(call, handle, held);
    if (call.cancelled) return cancelled(call);
    Boolean owned = adapter.release(handle, call);
    lastRelease = call;
    releasedHandle = handle;
    if (held != null) {
      held.pop();
      if (held.isEmpty()) handles.remove(call.key);
    }
    return ifOwned(owned, granted());
  }

  private boolean usesOldHandle(Call call) {
    return call.request.flag("old_handle") && lastRelease != null
        && lastRelease.key.equals(call.key) && lastRelease.shared == call.shared;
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
    call.acquired = true;
    return grant(call);
  }

  @SuppressWarnings("unchecked")
  private Message renew(Call call, H handle, Deque<H> held) throws Exception {
    Boolean owned = adapter.renew(handle, call);
    if (call.handle != null && held == null) {
      releasedHandle = (H) call.handle;
    } else if (call.handle != null) {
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
    if (error instanceof Refused) {
      return "cancelled".equals(error.getMessage()) ? cancelled(call) : refused(error.getMessage());
    }
    if (call.cancelled && isInterruption(error)) return cancelled(call);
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

  /** An abandoned release may have reached the server. */
  private static Message cancelled(Call call) {
    if (!call.op.equals("release")) return refused("cancelled");
    return new Message().put("outcome", "doubt").put("why", "lost").put("cancelled", true);
  }

  private static Message granted() {
    return new Message().put("outcome", "granted");
  }

  private static Message refused(String why) {
    return new Message().put("outcome", "refused").put("why", why);
  }
}
