package lockmark;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Reads requests and passes them to the clients. */
final class Session<H> {
  private static final long CLOSE_MILLIS = 2000;

  final Adapter<H> adapter;
  final Setup setup;
  final Map<Long, Call> cancellable = new ConcurrentHashMap<>();
  private final Map<Integer, Client<H>> clients = new HashMap<>();

  private Session(Adapter<H> adapter, Setup setup) {
    this.adapter = adapter;
    this.setup = setup;
  }

  static <H> void run(Adapter<H> adapter) {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8), 1 << 16);
    int status = 0;
    try {
      String hello = in.readLine();
      if (hello != null) status = new Session<>(adapter, new Setup(Json.parse(hello))).serve(in);
    } catch (IOException | InterruptedException | RuntimeException error) {
      error.printStackTrace();
      status = 1;
    }
    Runtime.getRuntime().halt(status);
  }

  private int serve(BufferedReader in) throws IOException, InterruptedException {
    try {
      connect();
    } catch (Exception | LinkageError error) {
      new Message().put("failed", setup.describe(error)).send();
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
    Message ready = new Message().put("ready", true).put("protocol", 2);
    if (!setup.version.isEmpty()) ready.put("version", setup.version);
    if (!setup.label.isEmpty()) ready.put("label", setup.label);
    ready.put("features", setup.features).send();
  }

  /** Handles one request and returns whether more may follow. */
  private boolean accept(long received, String line) {
    Json request = Json.parse(line);
    String op = request.text("op");
    if (op.equals("close")) return false;
    if (op.equals("cancel")) {
      Call waiting = cancellable.remove(request.number("id"));
      if (waiting != null) waiting.cancel();
      return true;
    }
    Call call = new Call(request, setup, received);
    if (op.equals("acquire") || op.equals("release")) cancellable.put(call.id, call);
    Client<H> client = clients.get(call.client);
    if (client == null) {
      client = new Client<>(this);
      clients.put(call.client, client);
      new Thread(client, "client-".concat(Integer.toString(call.client))).start();
    }
    client.calls.add(call);
    return true;
  }

  private void close() {
    try {
      adapter.close();
    } catch (Exception error) {
      System.err.println("close: " + setup.describe(error));
    }
  }
}
