package lockmark;

/**
 * One planned acquire, hold and release. Times are in nanoseconds.
 *
 * @param start the due time in an open plan, and otherwise the think time
 * @param hurries how many requests to hurry preceded this cycle
 */
record Cycle(
    long number, long start, String key, String name, long hold, long waitMillis, boolean shared,
    int hurries) {}
