package lockmark;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Calls the adapter for one client, and keeps the handles of the locks that the client holds. Each
 * method stores its outcome and its end time in the call.
 */
final class Handles<H> {
  private final Adapter<H> adapter;
  private final Setup setup;
  private final Errors errors;
  private final Map<String, Deque<H>> exclusive = new HashMap<>();
  private final Map<String, Deque<H>> shared = new HashMap<>();
  private Call lastRelease;
  private H releasedHandle;

  Handles(Session<H> session) {
    adapter = session.adapter;
    setup = session.setup;
    errors = session.errors;
  }

  void acquire(Call call) {
    Deque<H> held = byKey(call).get(call.key);
    if (held != null) call.handle = held.peek();
    H handle;
    try {
      handle = call.cancelled ? null : adapter.acquire(call);
    } catch (Throwable error) {
      errors.threw(call, error);
      return;
    }
    errors.returned(call);
    if (handle == null || Boolean.FALSE.equals(handle)) {
      call.outcome = Outcome.notGranted(call, setup);
      return;
    }
    errors.checkHandle(handle);
    if (held == null || !setup.features.contains("reentrant")) {
      held = new ArrayDeque<>(1);
      byKey(call).put(call.key, held);
    }
    held.push(handle);
    call.outcome = Outcome.GRANTED;
  }

  void release(Call call) {
    Deque<H> held = byKey(call).get(call.key);
    H handle = handleFor(call, held);
    if (handle == null) return;
    if (call.cancelled) {
      call.skip(Outcome.cancelled(call));
      return;
    }
    Boolean owned;
    try {
      owned = adapter.release(handle, call);
    } catch (Throwable error) {
      errors.threw(call, error);
      return;
    }
    errors.returned(call);
    call.outcome = Outcome.ifOwned(owned);
    lastRelease = call;
    releasedHandle = handle;
    if (held == null) return;
    held.pop();
    if (held.isEmpty()) byKey(call).remove(call.key);
  }

  @SuppressWarnings("unchecked")
  void renew(Call call) {
    Deque<H> held = byKey(call).get(call.key);
    H handle = handleFor(call, held);
    if (handle == null) return;
    renew(call, handle);
    if (call.handle == null) return;
    if (held == null) {
      releasedHandle = (H) call.handle;
    } else {
      held.pop();
      held.push((H) call.handle);
    }
  }

  /** Afterwards, {@code call.handle} is the handle to keep, or null if that is unchanged. */
  void renew(Call call, H handle) {
    call.handle = handle;
    try {
      Boolean owned = adapter.renew(handle, call);
      errors.returned(call);
      call.outcome = Outcome.ifOwned(owned);
    } catch (Throwable error) {
      errors.threw(call, error);
      call.handle = null;
    }
  }

  void wipe(Call call) {
    try {
      adapter.wipe(call.request.texts("names").stream().map(setup.prefix::concat).toList());
      errors.returned(call);
      call.outcome = Outcome.GRANTED;
    } catch (Throwable error) {
      errors.threw(call, error);
    }
  }

  private Map<String, Deque<H>> byKey(Call call) {
    return call.shared ? shared : exclusive;
  }

  /** Refuses the call and returns null if there is no handle. */
  private H handleFor(Call call, Deque<H> held) {
    if (held == null && !usesOldHandle(call)) {
      call.skip(Outcome.NO_HANDLE);
      return null;
    }
    H handle = held == null ? releasedHandle : held.peek();
    call.handle = handle;
    return handle;
  }

  private boolean usesOldHandle(Call call) {
    return call.request.flag("old_handle") && lastRelease != null && lastRelease.isFor(call);
  }
}
