package lockmark;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** Formats exceptions without passwords and without this library's frames. */
final class Traces {
  private static final int MOST_CAUSES = 20;
  private static final int TOP_FRAMES = 8;
  private static final int LONGEST_MESSAGE = 4000;

  private final String adapterClass;
  private final List<String> secrets = new ArrayList<>();

  Traces(Adapter<?> adapter, Setup setup) {
    adapterClass = adapter.getClass().getNestHost().getName();
    secrets.addAll(List.of(setup.password, setup.sentinelPassword));
    // The URL may spell a password with percent signs.
    for (String part : setup.url.split("[:@/?&=]")) {
      if (part.contains("%") && secrets.contains(decoded(part))) secrets.add(part);
    }
    secrets.removeIf(String::isEmpty);
    secrets.sort(Comparator.comparingInt(String::length).reversed());
  }

  /** The error, followed by its causes. */
  static List<Throwable> chain(Throwable error) {
    List<Throwable> chain = new ArrayList<>();
    for (; error != null && chain.size() < MOST_CAUSES; error = error.getCause()) chain.add(error);
    return chain;
  }

  static Throwable rootCause(Throwable error) {
    List<Throwable> chain = chain(error);
    return chain.get(chain.size() - 1);
  }

  /** The innermost frame outside the JDK, or null. */
  static StackTraceElement origin(Throwable error) {
    for (StackTraceElement frame : error.getStackTrace()) {
      if (!isInJdk(frame)) return frame;
    }
    return null;
  }

  boolean isInAdapter(StackTraceElement frame) {
    String name = frame.getClassName();
    return name.startsWith(adapterClass)
        && (name.length() == adapterClass.length() || name.charAt(adapterClass.length()) == '$');
  }

  /** The error's type and message. */
  String title(Throwable error) {
    String text = error.toString();
    for (String secret : secrets) text = text.replace(secret, "***");
    return text.length() > LONGEST_MESSAGE ? text.substring(0, LONGEST_MESSAGE) + "..." : text;
  }

  String trace(Throwable error) {
    StringBuilder text = new StringBuilder();
    for (Throwable link : chain(error)) {
      text.append(text.isEmpty() ? "" : "\nCaused by: ").append(title(link));
      appendFrames(link.getStackTrace(), text);
    }
    return text.toString();
  }

  /** A framework's stack can be hundreds of frames deep, so this keeps its top and the adapter. */
  private void appendFrames(StackTraceElement[] frames, StringBuilder text) {
    frames = withoutHelper(frames);
    int end = frames.length;
    int omitted = 0;
    for (int i = 0; i < end; ++i) {
      boolean isBridge = i > 0 && isInAdapter(frames[i]) && isInAdapter(frames[i - 1])
          && i == end - 1 && frames[i].getMethodName().equals(frames[i - 1].getMethodName());
      if (isBridge) continue; // The compiler adds one to each generic method.
      boolean callsLibrary = i + 1 < end && isInAdapter(frames[i + 1]);
      if (i >= TOP_FRAMES && !isInAdapter(frames[i]) && !callsLibrary) {
        ++omitted;
        continue;
      }
      if (omitted > 0) text.append("\n    ... ").append(omitted).append(" more");
      omitted = 0;
      text.append("\n    at ").append(frames[i]);
    }
    if (omitted > 0) text.append("\n    ... ").append(omitted).append(" more");
  }

  private StackTraceElement[] withoutHelper(StackTraceElement[] frames) {
    int first = 0;
    while (first < frames.length && isInHelper(frames[first])) ++first;
    int end = first;
    while (end < frames.length && !isInHelper(frames[end])) ++end;
    return Arrays.copyOfRange(frames, first, end);
  }

  private boolean isInHelper(StackTraceElement frame) {
    return frame.getClassName().startsWith("lockmark.") && !isInAdapter(frame);
  }

  private static boolean isInJdk(StackTraceElement frame) {
    String module = frame.getModuleName();
    return module != null && (module.startsWith("java.") || module.startsWith("jdk."));
  }

  private static String decoded(String text) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException notEncoded) {
      return text;
    }
  }
}
