package lockmark

import (
	"errors"
	"reflect"
	"time"
)

type place struct {
	key    string
	shared bool
}

// client is one lock owner. Its goroutine calls the adapter for requests and for planned cycles.
type client struct {
	*session
	number  int
	alarm   *alarm
	handles map[place][]Handle
	spare   []Handle // an empty list for the next grant

	// The latest release. The handle is nil before the first one.
	releasedAt place
	released   Handle

	requests []*Call // the session's mutex guards this
	schedule
}

func (c *client) serve() {
	for {
		var call *Call
		c.mutex.Lock()
		if len(c.requests) > 0 {
			call, c.requests = c.requests[0], c.requests[1:]
		}
		hasCycle := call == nil && c.plan != nil && c.number < len(c.plan.clients) &&
			c.plan.startNext(c)
		c.mutex.Unlock()
		switch {
		case call != nil:
			c.answer(call)
		case hasCycle:
			c.runCycle()
		default:
			c.alarm.wait()
		}
	}
}

func (c *client) answer(call *Call) {
	r := reply{ID: call.request.ID, Received: call.received, Began: now()}
	err := c.invoke(call)
	r.Ended = call.endTime()
	if err == nil {
		c.describeGrant(call, &r)
	} else {
		r.result = *c.failure(call, err)
	}
	c.cancels.Delete(r.ID)
	r.Sent = now()
	send(r)
	if call.op == opAcquire && err == nil {
		call.updateLoss(func(l *loss) { l.holds = true })
	}
}

func (c *client) describeGrant(call *Call, r *reply) {
	r.Outcome = "granted"
	if call.unconfirmed && call.op != opAcquire {
		r.Confirmed = new(bool)
	}
	if call.op != opAcquire && call.op != opRenew {
		return
	}
	r.Token = call.Token
	if !call.ValidUntil.IsZero() {
		left := time.Until(call.ValidUntil).Milliseconds()
		r.ValidMs = &left
	} else if c.setup.Features["lease"] && !c.setup.Features["watchdog"] {
		r.ValidMs = &call.request.LeaseMs
		if fixed := c.setup.FixedLease.Milliseconds(); fixed != 0 {
			r.ValidMs = &fixed
		}
	}
}

// invoke returns nil if the operation succeeded.
func (c *client) invoke(call *Call) (err error) {
	defer c.supervise(&call.op, &err)
	if call.op == opWipe {
		return c.wipe(call)
	}
	at := place{call.Key, call.Shared}
	held := c.handles[at]
	switch {
	case len(held) > 0:
		call.Handle = held[len(held)-1]
	case call.op == opAcquire:
	case call.request != nil && call.request.OldHandle && c.released != nil && c.releasedAt == at:
		call.Handle = c.released
	default:
		return errNoHandle
	}
	switch {
	case call.ctx.Err() != nil:
		return Refused("cancelled")
	case call.op == opAcquire:
		return c.acquire(call, at)
	case call.op == opRenew:
		return c.renew(call, held)
	}
	return c.release(call, at)
}

func (c *client) wipe(call *Call) error {
	if c.adapter.Wipe == nil {
		return nil
	}
	var names []string
	for _, key := range call.request.Names {
		names = append(names, c.setup.Prefix+key)
	}
	return c.adapter.Wipe(call.ctx, names)
}

func isNothing(handle Handle) bool {
	value := reflect.ValueOf(handle)
	return handle == nil || handle == false || value.Kind() == reflect.Ptr && value.IsNil()
}

func (c *client) acquire(call *Call, at place) error {
	handle, err := c.adapter.Acquire(call.ctx, call)
	call.ended = now()
	switch {
	case err != nil:
		return err
	case !isNothing(handle):
		held := c.handles[at]
		if held == nil || !c.isReentrant {
			held, c.spare = c.spare, nil
		}
		c.handles[at] = append(held, handle)
		return nil
	case call.ctx.Err() != nil:
		return Refused("cancelled")
	}
	return c.notGranted
}

func (c *client) renew(call *Call, held []Handle) error {
	if c.adapter.Renew == nil {
		return errors.New("the adapter has no Renew function")
	}
	owned, err := c.adapter.Renew(call.ctx, call.Handle, call)
	call.ended = now()
	if err != nil {
		return err
	}
	if len(held) > 0 {
		held[len(held)-1] = call.Handle
	} else {
		c.released = call.Handle
	}
	return ifOwned(owned)
}

func (c *client) release(call *Call, at place) error {
	owned, err := c.adapter.Release(call.ctx, call.Handle, call)
	call.ended = now()
	if err != nil {
		return err
	}
	// A scope that has ended cannot call the library again, so it is no use as an old handle.
	if c.adapter.With == nil {
		c.releasedAt, c.released = at, call.Handle
	}
	if held := c.handles[at]; len(held) > 1 {
		c.handles[at] = held[:len(held)-1]
	} else {
		c.spare = held[:0]
		delete(c.handles, at)
	}
	return ifOwned(owned)
}

func ifOwned(owned bool) error {
	if !owned {
		return Refused("not_owner")
	}
	return nil
}
