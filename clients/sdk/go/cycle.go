package lockmark

import (
	"context"
	"runtime"
	"sync/atomic"
	"time"
)

const minUnavailablePause = int64(10 * time.Millisecond)

// runCycle runs c.next, and records its events.
func (c *client) runCycle() {
	call := c.plannedCall(opAcquire, c.nextName())
	call.Wait, call.Grace = milliseconds(c.next.waitMs, 0), c.plan.grace
	start := now()
	deadline := start + int64(call.Wait)
	c.record(event{kind: eventStart, at: start, value: c.next.number})
	for failures := 0; ; failures++ {
		granted, err := c.attempt(call)
		c.lastEnd = call.endTime()
		if granted {
			c.record(event{kind: eventReleased, at: c.lastEnd, failure: c.failure(call, err)})
			break
		}
		failure := c.failure(call, err)
		c.record(event{kind: eventFailed, at: c.lastEnd, failure: failure})
		pause, retries := c.plan.retryPause(failure, failures)
		if !retries || pause >= deadline-c.lastEnd || !c.pauseUntil(c.lastEnd+pause) {
			c.lastEnd = now()
			c.record(event{kind: eventGaveUp, at: c.lastEnd})
			break
		}
		call = c.plannedCall(opAcquire, call.Name)
		call.Wait, call.Grace = remaining(deadline), c.plan.grace
	}
	c.plan.timer.ringDue(c.lastEnd)
}

// nextName allocates only if the key differs from that of the client's previous cycle.
func (c *client) nextName() string {
	prefix := c.setup.Prefix
	if c.lastName == "" || c.lastName[len(prefix):] != c.next.key {
		c.lastName = prefix + c.next.key
	}
	return c.lastName
}

// Each call is a new value, because an adapter may keep it.
func (c *client) plannedCall(op *operation, name string) *Call {
	return &Call{
		Name: name, Key: c.next.key, Client: c.number, Shared: c.next.shared, Lease: c.plan.lease,
		callState: callState{op: op, ctx: context.Background()},
	}
}

// remaining rounds up to milliseconds as a request does. Some libraries would treat less than one
// as no limit.
func remaining(deadline int64) time.Duration {
	left := time.Duration(deadline - now())
	if left < 0 {
		return 0
	}
	return (left + time.Millisecond - 1).Truncate(time.Millisecond)
}

// attempt tries the lock once. After a grant it also holds and releases the lock, and then the
// error and the call's operation and end time are those of the release.
func (c *client) attempt(call *Call) (granted bool, err error) {
	if c.adapter.With != nil {
		var scope *Scope
		scope = c.newScope(call, func() {
			c.hold(call.Token, now())
			scope.lost = scope.held.Err() != nil
		})
		if err = scope.run(call.ctx); scope.held != nil {
			call.op = opRelease
		}
		return scope.held != nil, err
	}
	if err = c.invoke(call); err != nil {
		return false, err
	}
	release := c.plannedCall(opRelease, call.Name)
	release.Wait = c.plan.grace
	c.hold(call.Token, call.ended)
	err = c.invoke(release)
	call.op, call.ended = opRelease, release.ended
	return true, err
}

// hold returns after it has recorded "releasing", which must precede the library's release.
func (c *client) hold(token, grantedAt int64) {
	c.record(event{kind: eventGranted, at: grantedAt, value: token})
	if c.next.hold > 0 {
		c.sleepUntil(grantedAt + c.next.hold)
	}
	c.record(event{kind: eventReleasing, at: now()})
}

func (c *client) record(e event) {
	e.client = c.number
	c.plan.log.add(e)
}

func (p *plan) retryPause(failure *result, earlierFailures int) (pause int64, retries bool) {
	isUnavailable := failure.Why == "unavailable"
	if failure.Why != "busy" && !isUnavailable {
		return 0, false
	}
	row := earlierFailures
	if row >= len(p.pauses) {
		row = len(p.pauses) - 1
	}
	if retries = row >= 0 && len(p.pauses[row]) > 0; retries {
		taken := atomic.AddUint32(&p.pausesTaken[row], 1) - 1
		pause = p.pauses[row][taken%uint32(len(p.pauses[row]))]
	}
	if isUnavailable && pause < minUnavailablePause {
		return minUnavailablePause, true
	}
	return pause, retries
}

// pauseUntil is like sleepUntil, but lets other goroutines run even if the time has passed.
func (c *client) pauseUntil(end int64) bool {
	if end <= now() {
		runtime.Gosched()
	}
	return c.sleepUntil(end)
}

// sleepUntil returns false, and at once, if the cycle has been told to hurry.
func (c *client) sleepUntil(end int64) bool {
	for atomic.LoadInt32(&c.hurried) == 0 {
		at := now()
		c.plan.timer.ringDue(at)
		if at >= end {
			return true
		}
		c.plan.timer.set(c.alarm, end)
		c.alarm.wait()
	}
	return false
}
