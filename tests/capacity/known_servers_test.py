"""`lockmark capacity` on servers and clients whose true limit is known."""
import json
import socketserver
import sys
import threading
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from support import Case, main  # noqa: E402


class OneWorker(socketserver.ThreadingTCPServer):
    """Answers each byte after its turn in one queue. The adapter does the locking."""

    daemon_threads = True
    request_queue_size = 1024

    def __init__(self, service_s, growth_s=0.0, stall_every_s=0.0):
        super().__init__(("127.0.0.1", 0), Turn)
        self.service_s, self.growth_s, self.stall_every_s = service_s, growth_s, stall_every_s
        self.free_at, self.mutex = 0.0, threading.Lock()

    def reserve(self):
        with self.mutex:
            start = max(time.monotonic(), self.free_at)
            if self.stall_every_s:
                start += max(0.0, 0.7 - start % self.stall_every_s)
            self.service_s += self.growth_s
            self.free_at = start + self.service_s
            return self.free_at


class Turn(socketserver.BaseRequestHandler):
    def handle(self):
        while self.request.recv(1):
            time.sleep(max(0.0, self.server.reserve() - time.monotonic()))
            self.request.sendall(b"1")


class KnownServers(Case):
    def ask(self, server, want, *options):
        self.enterContext(server)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        done = self.call(
            "capacity", "many_keys", "--on", f"tcp://127.0.0.1:{server.server_address[1]}",
            "--client", HERE / "queued_lock.py", "--keys", "unique", "--set", "probe=false",
            "--slo", "p90<300ms", "--want", want, "--budget", "60s", "--format", "json", *options)
        self.assertIn("takes up to 60 s", done.text)
        study = json.loads(done.stdout)
        return study, (study["answer"]["verdict"], study["answer"]["cause"])

    def test_a_low_rate_is_tried_first(self):
        study, answer = self.ask(OneWorker(0.01), "40/s")
        self.assertEqual(answer, ("YES", "confirmed"), study["answer"])
        self.assertEqual(study["probes"][0]["rate_per_s"], 40)

    def test_a_rate_above_the_limit_of_the_server_is_refused(self):
        study, answer = self.ask(OneWorker(0.01), "250/s")
        self.assertEqual(answer, ("NO", "server"), study["answer"])
        self.assertLess(study["probes"][0]["granted_share"], 0.9)

    def test_a_limit_of_each_process_is_not_blamed_on_the_server(self):
        study, answer = self.ask(OneWorker(0.001), "250/s", "--set", "options.serial_s=0.04")
        self.assertEqual(answer, ("NO", "external_client"), study["answer"])

    def test_a_server_that_gets_slower_is_named(self):
        study, _ = self.ask(OneWorker(0.005, growth_s=1e-6), "40/s")
        self.assertEqual(study["unconfirmed"]["cause"], "slowdown")

    def test_periodic_stalls_are_named(self):
        study, _ = self.ask(OneWorker(0.005, stall_every_s=7), "40/s")
        self.assertAlmostEqual(study["stalls"]["period_s"], 7, delta=0.3)


if __name__ == "__main__":
    main()
