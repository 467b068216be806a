"""Tests of planned cycles, which test_helpers.py runs against the helper of every language."""

import time
from collections import namedtuple

START, GRANTED, FAILED, GAVE_UP, RELEASING, RELEASED, SKIPPED = range(7)
WHOLE_CYCLE = [START, GRANTED, RELEASING, RELEASED]
MS = 1_000_000
HOUR = 3_600_000 * MS
Event = namedtuple("Event", "kind client at value")


def cycle(number, name, client=0, start=0, hold=0, wait_ms=0, shared=False):
    return [number, client, start, name, hold, wait_ms, shared]


class Plan:
    """Sends cycles to an adapter and collects its events."""

    def __init__(self, process, is_open, retry_ns):
        self.process, self.events = process, []
        self.epoch_ms = time.monotonic_ns() // MS
        times = dict(epoch_ms=self.epoch_ms, lease_ms=700, grace_ms=100)
        self.exchange(op="plan", open=is_open, retry_ns=retry_ns, **times)

    def now(self):
        return time.monotonic_ns() - self.epoch_ms * MS

    def exchange(self, **request):
        self.process.last_id += 1
        before = self.now()
        self.process.write(id=self.process.last_id, **request)
        reply = self.process.read()
        assert reply["id"] == self.process.last_id, reply
        assert before - 1000 <= reply["until"] <= self.now() + 1000, reply
        flat = reply["events"]
        self.events += [Event(*flat[i : i + 4]) for i in range(0, len(flat), 4)]
        assert all(isinstance(event.at, int) for event in self.events), reply

    def send(self, *cycles, **flags):
        self.exchange(op="cycles", cycles=cycles, **flags)

    def wait_for(self, kind, count=1):
        while len(self.of(kind)) < count:
            time.sleep(0.002)
            self.send()

    def of(self, kind):
        return [event for event in self.events if event.kind == kind]

    def kinds(self, client=0):
        return [e.kind for e in self.events if e.client == client and e.kind != SKIPPED]


class CycleCases:
    def plan(self, is_open=False, retry_ns=(), clients=2, **options):
        process = self.adapter(hello={"clients": clients}, **options)
        self.assertEqual(process.ready["protocol"], 3)
        return Plan(process, is_open, retry_ns)

    def test_cycles_keep_their_order_holds_and_think_times(self):
        plan = self.plan()
        plan.send(cycle(7, "a", 1, hold=5 * MS), cycle(8, 'b"\\é', 1, start=3 * MS))
        plan.wait_for(RELEASED, 2)
        self.assertEqual(plan.kinds(1), WHOLE_CYCLE * 2)
        self.assertEqual([event.value for event in plan.events], [7, 1, 0, 0, 8, 1, 0, 0])
        times = [event.at for event in plan.events]
        self.assertEqual(times, sorted(times))
        self.assertGreaterEqual(times[2] - times[1], 5 * MS)
        self.assertGreaterEqual(times[4] - times[3], 3 * MS)
        plan.process.wait_for_log("releasing p:a with 1")

    def test_open_plan_starts_no_cycle_early(self):
        plan = self.plan(is_open=True)
        due = {number: plan.now() + (5 + number) * MS for number in range(20)}
        plan.send(*(cycle(number, f"k{number}", -1, at) for number, at in due.items()))
        plan.wait_for(RELEASED, len(due))
        self.assertCountEqual([event.value for event in plan.of(START)], due)
        for event in plan.of(START):
            self.assertGreaterEqual(event.at, due[event.value])

    def test_open_plan_uses_the_client_that_is_free(self):
        plan = self.plan(is_open=True)
        plan.send(cycle(1, "a", -1, hold=HOUR), *(cycle(number, "b", -1) for number in (2, 3, 4)))
        plan.wait_for(RELEASED, 3)
        plan.wait_for(GRANTED, 4)
        self.assertCountEqual([plan.kinds(0), plan.kinds(1)], [[START, GRANTED], WHOLE_CYCLE * 3])

    def test_discard_skips_only_what_has_not_started(self):
        plan = self.plan()
        plan.send(cycle(1, "a", hold=HOUR), cycle(2, "a"), cycle(3, "b", 1, start=HOUR))
        plan.wait_for(GRANTED)
        plan.send(cycle(4, "b", 1), discard=True)
        plan.wait_for(SKIPPED, 2)
        plan.wait_for(RELEASED)
        self.assertCountEqual([event.value for event in plan.of(SKIPPED)], [2, 3])
        self.assertEqual((plan.kinds(0), plan.kinds(1)), ([START, GRANTED], WHOLE_CYCLE))

    def test_discard_does_not_wait_for_a_stuck_call(self):
        plan = self.plan()
        plan.send(cycle(1, "waits"), cycle(2, "a"))
        plan.wait_for(START)
        plan.send(discard=True)
        plan.wait_for(SKIPPED)
        self.assertEqual(plan.of(SKIPPED)[0].value, 2)

    def test_hurry_ends_holds_but_not_later_ones(self):
        plan = self.plan(is_open=True)
        plan.send(cycle(1, "a", -1, hold=HOUR), cycle(2, "b", -1, plan.now() + HOUR))
        plan.wait_for(GRANTED)
        plan.send(hurry=True)
        plan.wait_for(RELEASED)
        plan.wait_for(SKIPPED)
        plan.send(cycle(3, "a", -1, hold=5 * MS))
        plan.wait_for(RELEASED, 2)
        self.assertGreaterEqual(plan.of(RELEASING)[1].at - plan.of(GRANTED)[1].at, 5 * MS)

    def contend(self, wait_ms, **settings):
        """Client 1 tries a key that client 0 holds."""
        plan = self.plan(**settings)
        plan.send(cycle(1, "a", hold=HOUR))
        plan.wait_for(GRANTED)
        plan.send(cycle(2, "a", 1, wait_ms=wait_ms))
        return plan

    def test_waiting_lock_is_not_retried(self):
        plan = self.contend(60_000, retry_ns=[[0]])
        plan.wait_for(GAVE_UP)
        self.assertEqual(plan.kinds(1), [START, FAILED, GAVE_UP])
        self.assertEqual(plan.of(FAILED)[0].value["why"], "deadline")

    def test_polling_lock_without_pauses_tries_once(self):
        plan = self.contend(60_000, polls="yes")
        plan.wait_for(GAVE_UP)
        self.assertEqual(plan.kinds(1), [START, FAILED, GAVE_UP])
        self.assertEqual(plan.of(FAILED)[0].value["why"], "busy")

    def test_retries_use_each_row_until_the_wait_would_end(self):
        plan = self.contend(60_000, polls="yes", retry_ns=[[2 * MS], [4 * MS], [HOUR]])
        plan.wait_for(GAVE_UP)
        self.assertEqual(plan.kinds(1), [START, FAILED, FAILED, FAILED, GAVE_UP])
        first, second, third = (event.at for event in plan.of(FAILED))
        self.assertGreaterEqual(second - first, 2 * MS)
        self.assertGreaterEqual(third - second, 4 * MS)

    def test_hurry_ends_the_pause_between_tries(self):
        plan = self.contend(3_600_000, polls="yes", retry_ns=[[0], [0], [HOUR // 2]])
        plan.wait_for(FAILED, 3)
        plan.send(hurry=True)
        plan.wait_for(RELEASED)
        plan.wait_for(GAVE_UP)
        self.assertEqual(plan.kinds(1), [START, FAILED, FAILED, FAILED, GAVE_UP])

    def test_failures_end_only_their_own_cycle(self):
        plan = self.plan()
        plan.send(cycle(1, "throws"), cycle(2, "flaky"), cycle(3, "silent"), cycle(4, "doomed"))
        plan.wait_for(RELEASED, 3)
        self.assertEqual(plan.kinds(), [START, FAILED, GAVE_UP, *WHOLE_CYCLE * 3])
        flaky, silent, doomed = (event.value for event in plan.of(RELEASED))
        for failure in (plan.of(FAILED)[0].value, flaky):
            self.assertEqual((failure["outcome"], failure["why"]), ("doubt", "lost"))
            self.assertIn("broken", failure["error"])
        self.assertEqual((silent, doomed), (0, 0))

    def test_readers_share_a_key(self):
        plan = self.plan(feature="shared mode")
        plan.send(*(cycle(n, "a", n, hold=HOUR, shared=True) for n in (0, 1)))
        plan.wait_for(GRANTED, 2)
        self.assertEqual(plan.of(FAILED), [])

    def test_releasing_is_reported_while_the_release_is_in_progress(self):
        plan = self.plan()
        plan.send(cycle(1, "stalls"))
        plan.process.wait_for_log("releasing p:stalls")
        plan.send()
        self.assertEqual(plan.kinds(), [START, GRANTED, RELEASING])

    def test_exits_during_a_hold(self):
        plan = self.plan()
        plan.send(cycle(1, "a", hold=HOUR))
        plan.wait_for(GRANTED)
        plan.process.write(op="close")
        self.assertEqual(plan.process.child.wait(), 0)
