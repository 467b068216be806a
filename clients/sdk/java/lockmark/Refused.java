package lockmark;

/** Throw this if a call certainly had no effect. */
public final class Refused extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** {@code why} is busy, deadline, not_owner, unavailable or cancelled. */
  public Refused(String why) {
    super(why, null, false, false);
  }
}
