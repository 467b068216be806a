"""Shows host_noise.py real results with status 3, caused by the host and by other things."""
import json
import signal
import time

from support import Case, host_noise, main, wait_for

RUN = ("run", "small.yaml")
TABLE = ("table", "--scenarios", "small.yaml", "--repeats", "1")
REFUSING = ("--lock=faulty/lock", "--set=options.delay=50ms", "--set=wait=10ms")


class Causes(Case):
    def cause_of(self, done):
        self.assertEqual(done.returncode, 3, done.text)
        return host_noise.other_cause(self.path, done.started)

    def start_load(self, command, *options):
        out = self.path / command[0]
        process = self.start(*command, "--on=memory:", "--out", out, *options)
        wait_for(lambda: process.poll() is not None
                 or any(file.stat().st_size for file in out.rglob("timeline.jsonl*")), "the load")
        return process

    def stalled(self, command, *options):
        process = self.start_load(command, "--rate=20/s", "--set=stop.duration=8s", *options)
        process.send_signal(signal.SIGSTOP)
        time.sleep(0.5)  # the length of the stall
        process.send_signal(signal.SIGCONT)
        return self.finish(process)

    def test_a_stall_is_noise(self):
        limit = ("--lock=memory/lock", "--require=max<300ms")
        for command in (RUN, (*TABLE, "--sweep=hold=1ms")):
            self.assertIsNone(self.cause_of(self.stalled(command, *limit)))

    def test_a_stall_does_not_excuse_a_lock_that_grants_nothing(self):
        for command in (RUN, TABLE):
            self.assertIsNotNone(self.cause_of(self.stalled(command, *REFUSING)))

    def test_a_stall_does_not_excuse_a_load_that_no_host_can_deliver(self):
        for slow in (["--lock=memory/lock", "--hold=500ms"],
                     ["--lock=faulty/lock", "--set=options.delay=400ms"]):
            self.setUp()
            self.assertIsNotNone(self.cause_of(self.stalled(RUN, "--keys=own", *slow)), slow)

    def test_a_lock_that_grants_nothing_is_not_noise(self):
        done = self.call(*RUN, "--on=memory:", "--duration=3s", "--format=json", *REFUSING)
        self.assertEqual(json.loads(done.stdout)["counts"]["granted"], 0)
        self.assertIsNotNone(self.cause_of(done))

    def test_an_interrupt_is_not_noise(self):
        for command in (RUN, TABLE):
            process = self.start_load(command, "--lock=memory/lock", "--set=stop.duration=5m")
            process.send_signal(signal.SIGINT)
            self.assertIsNotNone(self.cause_of(self.finish(process)))

    def test_only_status_zero_needs_no_result(self):
        self.assertEqual([s for s in range(4) if host_noise.failure(s, self.path) is None], [0])


if __name__ == "__main__":
    main()
