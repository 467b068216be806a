package lockmark

import (
	"context"
	"sync"
)

// callState is the part of a Call that only this package uses.
type callState struct {
	op          *operation
	ctx         context.Context
	ended       int64 // when the adapter's function returned, if known
	unconfirmed bool

	// These are unset in a planned cycle.
	request  *request
	received int64
	loss     *loss
}

func (c *callState) endTime() int64 {
	if c.ended == 0 {
		return now()
	}
	return c.ended
}

// loss holds back the report of a lost lock until the grant has been sent.
type loss struct {
	sync.Mutex
	holds, reported bool
}

func (c *callState) reportLoss() {
	c.updateLoss(func(l *loss) { l.reported = true })
}

func (c *callState) updateLoss(change func(*loss)) {
	if c.loss == nil { // a call within a cycle
		return
	}
	c.loss.Lock()
	defer c.loss.Unlock()
	change(c.loss)
	if c.loss.holds && c.loss.reported {
		send(map[string]uint64{"lost": c.request.Key, "client": uint64(c.request.Client)})
	}
}
