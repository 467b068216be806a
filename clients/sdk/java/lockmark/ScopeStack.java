package lockmark;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Serves the requests of one client of a {@link ScopedAdapter}. While the client holds a lock, its
 * thread takes requests from inside the callback, so a reentrant acquire nests as it does in an
 * application. Nested scopes can end only in reverse order, so a further key gets another thread.
 */
final class ScopeStack<H> implements Scope.Holder {
  private static final class Hold {
    final Call acquire;
    /** False once a later grant of a lock that is not reentrant has replaced this one. */
    boolean isCurrent = true;
    /** Inner scopes whose release failed. Repeating such a release must not end this scope. */
    int failedInside;

    Hold(Call acquire) {
      this.acquire = acquire;
    }
  }

  private final Client<H> client;
  private final Deque<Hold> holds = new ArrayDeque<>();
  private Client<H> overflow;

  ScopeStack(Client<H> client) {
    this.client = client;
  }

  void serve(Call call) {
    Hold hold = currentHold(call);
    if (belongsToOverflow(call)) {
      if (overflow == null) overflow = Client.start(client.session, call.client);
      overflow.add(call);
      call.awaitReply();
      return;
    }
    call.begin();
    if (call.op.equals("acquire")) {
      acquire(call, hold);
      return;
    }
    if (hold == null) {
      call.skip(Outcome.NO_HANDLE);
    } else if (call.op.equals("renew")) {
      renew(call, hold);
    } else if (call.cancelled) {
      call.skip(Outcome.cancelled(call));
    } else {
      --hold.failedInside;
      call.skip(Outcome.NO_HANDLE);
    }
    client.reply(call);
  }

  @Override
  public Call hold(Call acquire) {
    if (!holds.isEmpty() && !client.session.setup.features.contains("reentrant")) {
      holds.peek().isCurrent = false;
    }
    Hold hold = new Hold(acquire);
    holds.push(hold);
    client.reply(acquire);
    while (true) {
      Call call = client.take();
      boolean isItsRelease = call.op.equals("release") && currentHold(call) == hold;
      if (isItsRelease && !call.cancelled && hold.failedInside == 0) {
        holds.pop();
        call.begin();
        return call;
      }
      client.serve(call);
    }
  }

  private void acquire(Call call, Hold outer) {
    if (outer != null) call.handle = outer.acquire.handle;
    Call release = Scope.run(client.session, call, this);
    if (release != null && release.outcome.isDoubt() && outer != null) ++outer.failedInside;
    client.reply(release == null ? call : release);
  }

  @SuppressWarnings("unchecked")
  private void renew(Call call, Hold hold) {
    client.handles.renew(call, (H) hold.acquire.handle);
    if (call.handle != null) hold.acquire.handle = call.handle;
  }

  private Hold currentHold(Call call) {
    return isInScope(call) && holds.peek().isCurrent ? holds.peek() : null;
  }

  private boolean isInScope(Call call) {
    return !holds.isEmpty() && holds.peek().acquire.isFor(call);
  }

  /** The other threads are idle here, because each forwarded request is awaited. */
  private boolean belongsToOverflow(Call call) {
    if (isInScope(call)) return false;
    for (Client<H> other = overflow; other != null; other = other.scopes.overflow) {
      if (other.scopes.isInScope(call)) return true;
    }
    return call.op.equals("acquire") && !holds.isEmpty();
  }
}
