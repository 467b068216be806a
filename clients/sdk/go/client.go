package lockmark

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"time"
)

type place struct {
	key    string
	shared bool
}

// client turns the requests of one lock owner into adapter calls and their results into replies.
type client struct {
	*session
	handles map[place][]Handle

	// The latest release. The handle is nil before the first one.
	releasedAt place
	released   Handle
}

func (c *client) serve(calls <-chan *Call) {
	for call := range calls {
		began := now()
		r, err := c.invoke(call)
		if err != nil {
			r = c.failure(call, err)
		}
		r.ID, r.Received, r.Began, r.Ended = call.request.ID, call.received, began, now()
		c.cancels.Delete(r.ID)
		r.Sent = now()
		send(r)
		if call.request.Op == "acquire" && r.Outcome == "granted" {
			call.updateLoss(func(l *loss) { l.holds = true })
		}
	}
}

func (c *client) failure(call *Call, err error) reply {
	var why Refused
	refused := errors.As(err, &why)
	// Many libraries keep only the text of the context's error.
	if !refused && call.ctx.Err() != nil && strings.Contains(err.Error(), context.Canceled.Error()) {
		refused, why = true, "cancelled"
	}
	if why == "cancelled" && call.request.Op == "release" {
		return reply{Outcome: "doubt", Why: "lost", Cancelled: true}
	}
	if refused {
		return reply{Outcome: "refused", Why: string(why)}
	}
	text := c.describe(err)
	fmt.Fprintf(os.Stderr, "%s: %s\n", call.request.Op, text)
	return reply{Outcome: "doubt", Why: "lost", Error: text}
}

func (c *client) invoke(call *Call) (r reply, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	if call.request.Op == "wipe" {
		return reply{Outcome: "granted"}, c.wipe(call)
	}
	at := place{call.Key, call.Shared}
	held := c.handles[at]
	switch {
	case len(held) > 0:
		call.Handle = held[len(held)-1]
	case call.request.Op == "acquire":
	case call.request.OldHandle && c.released != nil && c.releasedAt == at:
		call.Handle = c.released
	default:
		return reply{Outcome: "refused", Why: "not_owner", Called: new(bool)}, nil
	}
	switch {
	case call.ctx.Err() != nil:
		return r, Refused("cancelled")
	case call.request.Op == "acquire":
		return c.acquire(call, at)
	case call.request.Op == "renew":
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

func (c *client) acquire(call *Call, at place) (reply, error) {
	handle, err := c.adapter.Acquire(call.ctx, call)
	switch {
	case err != nil:
		return reply{}, err
	case !isNothing(handle):
		if !c.setup.Features["reentrant"] {
			delete(c.handles, at)
		}
		c.handles[at] = append(c.handles[at], handle)
		return c.grant(call), nil
	case call.ctx.Err() != nil:
		return reply{}, Refused("cancelled")
	case c.setup.Features["server-side wait"]:
		return reply{}, Refused("deadline")
	}
	return reply{}, Refused("busy")
}

func (c *client) renew(call *Call, held []Handle) (reply, error) {
	if c.adapter.Renew == nil {
		return reply{}, errors.New("the adapter has no Renew function")
	}
	owned, err := c.adapter.Renew(call.ctx, call.Handle, call)
	if err != nil {
		return reply{}, err
	}
	if len(held) > 0 {
		held[len(held)-1] = call.Handle
	} else {
		c.released = call.Handle
	}
	return ifOwned(owned, call, c.grant(call))
}

func (c *client) release(call *Call, at place) (reply, error) {
	owned, err := c.adapter.Release(call.ctx, call.Handle, call)
	if err != nil {
		return reply{}, err
	}
	c.releasedAt, c.released = at, call.Handle
	if held := c.handles[at]; len(held) > 1 {
		c.handles[at] = held[:len(held)-1]
	} else {
		delete(c.handles, at)
	}
	return ifOwned(owned, call, reply{Outcome: "granted"})
}

func ifOwned(owned bool, call *Call, granted reply) (reply, error) {
	if !owned {
		return reply{}, Refused("not_owner")
	}
	if call.unconfirmed {
		granted.Confirmed = new(bool)
	}
	return granted, nil
}

func (c *client) grant(call *Call) reply {
	r := reply{Outcome: "granted", Token: call.Token}
	if !call.ValidUntil.IsZero() {
		left := time.Until(call.ValidUntil).Milliseconds()
		r.ValidMs = &left
	} else if c.setup.Features["lease"] && !c.setup.Features["watchdog"] {
		r.ValidMs = &call.request.LeaseMs
	}
	return r
}
