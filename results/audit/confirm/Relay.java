import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;

/** Runs relay.py, which must be in the working directory. */
final class Relay {
  final String address;
  private final BufferedReader output;
  private final PrintStream input;

  Relay(String server) throws IOException {
    Process process = new ProcessBuilder("python3", "relay.py", server)
        .redirectError(ProcessBuilder.Redirect.INHERIT).start();
    output = process.inputReader();
    input = new PrintStream(process.getOutputStream(), true);
    address = "127.0.0.1:" + output.readLine();
  }

  void arm(String fault, String pattern) throws IOException {
    input.println(fault + " " + pattern);
    System.out.println(output.readLine());
  }

  void awaitInjection() throws IOException {
    System.out.println(output.readLine());
  }
}
