package lockmark;

/** How a call ended. {@code why}, {@code error} and {@code trace} may be null. */
record Outcome(String kind, String why, String error, String trace) {
  static final Outcome GRANTED = new Outcome("granted", null, null, null);
  /** The library does not say whether the client still owned the lock. */
  static final Outcome UNCONFIRMED = new Outcome("granted", null, null, null);
  static final Outcome BUSY = refused("busy");
  static final Outcome DEADLINE = refused("deadline");
  /** The library was not called. */
  static final Outcome NO_HANDLE = refused("not_owner");
  /** A cancelled release, which may have reached the server. */
  static final Outcome ABANDONED = doubt(null, null);

  static Outcome refused(String why) {
    return new Outcome("refused", why, null, null);
  }

  static Outcome doubt(String error, String trace) {
    return new Outcome("doubt", "lost", error, trace);
  }

  static Outcome cancelled(Call call) {
    return call.op.equals("release") ? ABANDONED : refused("cancelled");
  }

  /** An acquire that returned without the lock. */
  static Outcome notGranted(Call call, Setup setup) {
    if (call.cancelled) return cancelled(call);
    return setup.features.contains("server-side wait") ? DEADLINE : BUSY;
  }

  static Outcome ifOwned(Boolean owned) {
    if (owned == null) return UNCONFIRMED;
    return owned ? GRANTED : refused("not_owner");
  }

  boolean isGranted() {
    return this == GRANTED || this == UNCONFIRMED;
  }

  boolean isDoubt() {
    return kind.equals("doubt");
  }

  Message toMessage() {
    Message message = new Message().put("outcome", kind);
    if (why != null) message.put("why", why);
    if (error != null) message.put("error", error);
    if (trace != null) message.put("trace", trace);
    if (this == UNCONFIRMED) message.put("confirmed", false);
    if (this == NO_HANDLE) message.put("called", false);
    if (this == ABANDONED) message.put("cancelled", true);
    return message;
  }
}
