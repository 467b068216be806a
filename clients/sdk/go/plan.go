package lockmark

import (
	"fmt"
	"sync/atomic"
	"time"
)

// plan queues the cycles that lockmark sends ahead, and assigns them to free clients. See
// docs/reference/adapter-cycles.md. Its methods need the session's mutex.
type plan struct {
	open         bool
	lease, grace time.Duration
	pauses       [][]int64
	pausesTaken  []uint32 // atomic, for each row
	clients      []*client
	timer        *timer
	log          eventLog

	// In an open plan: the shared queue, and the clients that wait for it to be filled.
	queue []cycle
	idle  []*client
}

// schedule is a client's part of the plan. The session's mutex guards it.
type schedule struct {
	queue    []cycle
	isIdle   bool // the client is free, and its queue is empty
	hasNext  bool // the client is free, and waits to start next
	next     cycle
	due      int64
	lastName string // of the latest cycle; only the client uses it
	lastEnd  int64  // the client writes this without the mutex, but only during a cycle
	hurried  int32  // atomic
}

func newPlan(r *request, clients []*client) (*plan, error) {
	timer, err := startTimer()
	if err != nil {
		return nil, err
	}
	p := &plan{
		open: r.Open, lease: milliseconds(r.LeaseMs, 0), grace: milliseconds(r.GraceMs, 0),
		pauses: r.RetryNs, pausesTaken: make([]uint32, len(r.RetryNs)),
		clients: clients, timer: timer, log: eventLog{epoch: r.EpochMs * int64(time.Millisecond)},
	}
	for _, c := range clients {
		p.makeIdle(c)
	}
	return p, nil
}

func (p *plan) makeIdle(c *client) {
	c.isIdle, c.hasNext = true, false
	if p.open {
		p.idle = append(p.idle, c)
	}
}

// assign gives a free client the first cycle of its queue.
func (p *plan) assign(c *client) {
	queue := &c.queue
	if p.open {
		queue = &p.queue
	}
	if len(*queue) == 0 {
		p.makeIdle(c)
		return
	}
	c.isIdle, c.hasNext = false, true
	c.next, *queue = (*queue)[0], (*queue)[1:]
	switch {
	case p.open:
		c.due = p.log.epoch + c.next.start
	case c.lastEnd == 0:
		c.due = now() + c.next.start
	default:
		c.due = c.lastEnd + c.next.start
	}
}

// resume gives an idle client a cycle, without waking it before that is due.
func (p *plan) resume(c *client) {
	if p.assign(c); c.due <= now() {
		c.alarm.ring()
	} else {
		p.timer.set(c.alarm, c.due)
	}
}

func (p *plan) add(cycles []cycle) error {
	if p.open {
		p.queue = append(p.queue, cycles...)
		for len(p.idle) > 0 && len(p.queue) > 0 {
			c := p.idle[0]
			p.idle = p.idle[1:]
			p.resume(c)
		}
		return nil
	}
	for _, added := range cycles {
		if added.client < 0 || added.client >= len(p.clients) {
			return fmt.Errorf("cycle %d is for the unknown client %d", added.number, added.client)
		}
		c := p.clients[added.client]
		if c.queue = append(c.queue, added); c.isIdle {
			p.resume(c)
		}
	}
	return nil
}

// startNext returns whether c.next is due, and then it can no longer be discarded. Otherwise the
// client's alarm will ring.
func (p *plan) startNext(c *client) bool {
	if !c.isIdle && !c.hasNext {
		p.assign(c)
	}
	if c.isIdle {
		return false
	}
	if c.due > c.lastEnd && c.due > now() {
		p.timer.set(c.alarm, c.due)
		return false
	}
	c.hasNext = false
	atomic.StoreInt32(&c.hurried, 0)
	return true
}

// discard skips the cycles that have not started.
func (p *plan) discard() {
	at := now()
	skip := func(cycles ...cycle) {
		for _, skipped := range cycles {
			p.log.add(event{kind: eventSkipped, at: at, value: skipped.number})
		}
	}
	for _, c := range p.clients {
		if c.hasNext {
			skip(c.next)
			p.makeIdle(c)
		}
		skip(c.queue...)
		c.queue = nil
	}
	skip(p.queue...)
	p.queue = nil
}

// hurry ends the holds and retries of the cycles that have started.
func (p *plan) hurry() {
	for _, c := range p.clients {
		if !c.isIdle {
			atomic.StoreInt32(&c.hurried, 1)
			c.alarm.ring()
		}
	}
}
