package lockmark;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Reads requests and passes them to the clients. */
final class Session<H> {
  private static final long CLOSE_MILLIS = 2000;
  private static final long PROTOCOL = 3;

  final Adapter<H> adapter;
  final Setup setup;
  final Errors errors;
  final Map<Long, Call> cancellable = new ConcurrentHashMap<>();
  private final Map<Integer, Client<H>> clients = new HashMap<>();
  private Plan plan;

  private Session(Adapter<H> adapter, Json hello) {
    this.adapter = adapter;
    setup = new Setup(hello);
    errors = new Errors(adapter, setup);
  }

  static <H> void run(Adapter<H> adapter) {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8), 1 << 16);
    int status = 0;
    try {
      String hello = in.readLine();
      if (hello != null) status = new Session<>(adapter, Json.parse(hello)).serve(in);
    } catch (Throwable error) {
      error.printStackTrace();
      status = 1;
    }
    Runtime.getRuntime().halt(status);
  }

  private int serve(BufferedReader in) throws IOException, InterruptedException {
    try {
      connect();
    } catch (Throwable error) {
      errors.fail(error);
      in.readLine();
      return 1;
    }
    String line = in.readLine();
    while (line != null && accept(System.nanoTime(), line)) line = in.readLine();
    Thread closing = new Thread(this::close, "close");
    closing.start();
    closing.join(CLOSE_MILLIS);
    return 0;
  }

  private void connect() throws Exception {
    var renew = adapter.getClass().getMethod("renew", Object.class, Call.class);
    if (renew.getDeclaringClass() != Adapter.class) setup.features.add("renewable");
    adapter.connect(setup);
    Message ready = new Message().put("ready", true).put("protocol", PROTOCOL);
    if (!setup.version.isEmpty()) ready.put("version", setup.version);
    if (!setup.label.isEmpty()) ready.put("label", setup.label);
    if (setup.fixedLease != null) declareFixedLease(ready);
    var wipe = adapter.getClass().getMethod("wipe", List.class);
    ready.put("wipes", wipe.getDeclaringClass() != Adapter.class);
    ready.put("features", setup.features).put("unread_options", setup.unreadOptions).send();
  }

  private void declareFixedLease(Message ready) {
    Duration lease = setup.fixedLease;
    if (lease.compareTo(Duration.ofMillis(1)) < 0 || lease.compareTo(Duration.ofHours(24)) > 0) {
      throw new IllegalArgumentException(
          "setup.fixedLease is " + lease + "; expected a duration from 1 ms to 24 hours");
    }
    setup.features.add("lease");
    ready.put("fixed_lease_ms", lease.toMillis());
  }

  /** Handles one request and returns whether more may follow. */
  private boolean accept(long received, String line) {
    Json request = Json.parse(line);
    switch (request.text("op")) {
      case "close" -> {
        return false;
      }
      case "cancel" -> {
        Call waiting = cancellable.remove(request.number("id"));
        if (waiting != null) waiting.cancel();
      }
      case "plan" -> {
        plan = new Plan(this, request);
        plan.serve(request);
      }
      case "cycles" -> plan.serve(request);
      default -> {
        Call call = new Call(request, setup, received);
        if (call.op.equals("acquire") || call.op.equals("release")) cancellable.put(call.id, call);
        client(call.client).add(call);
      }
    }
    return true;
  }

  /** Starts the client on first use. Only the thread that reads requests may call this. */
  Client<H> client(int number) {
    Client<H> client = clients.get(number);
    if (client == null) {
      client = Client.start(this, number);
      clients.put(number, client);
    }
    return client;
  }

  private void close() {
    try {
      adapter.close();
    } catch (Exception error) {
      System.err.println("close: " + errors.describe(error));
    }
  }
}
