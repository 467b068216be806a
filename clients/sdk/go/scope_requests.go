package lockmark

import (
	"context"
	"errors"
)

// openScope is the handle of a lock that was requested from With. Requests can release keys in any
// order, so each scope has a goroutine, which waits in Hold.
type openScope struct {
	*Scope
	granted, ended chan struct{}
	leave          chan struct{}
	cancel         context.CancelFunc
	hasLeft        bool
	err            error // the result of With, once ended is closed
}

// splitScope provides Acquire and Release for an adapter that has With.
func (s *session) splitScope() {
	s.adapter.Acquire, s.adapter.Release = s.enterScope, leaveScope
	renew := s.adapter.Renew
	if renew == nil {
		return
	}
	s.adapter.Renew = func(ctx context.Context, handle Handle, call *Call) (bool, error) {
		scope := handle.(*openScope)
		call.Handle = scope.Handle
		defer func() { scope.Handle, call.Handle = call.Handle, scope }()
		return renew(ctx, call.Handle, call)
	}
}

func (s *session) enterScope(request context.Context, call *Call) (Handle, error) {
	parent := context.Background()
	if outer, ok := call.Handle.(*openScope); ok {
		call.Handle = outer.Handle
		// A reentrant lock recognizes its owner by the context of the enclosing hold.
		if s.isReentrant && !outer.hasLeft {
			parent = outer.held
		}
	}
	o := &openScope{
		granted: make(chan struct{}), ended: make(chan struct{}), leave: make(chan struct{}),
	}
	o.Scope = s.newScope(call, o.awaitRelease)
	// This is not derived from the request, because a late cancellation must not end the hold.
	var ctx context.Context
	ctx, o.cancel = context.WithCancel(parent)
	go func() {
		o.err = o.run(ctx)
		close(o.ended)
	}()
	for cancelled := request.Done(); ; cancelled = nil {
		select {
		case <-o.granted:
			return o, nil
		case <-o.ended:
			return nil, o.err
		case <-cancelled:
			o.cancelUnlessHeld()
		}
	}
}

func (o *openScope) cancelUnlessHeld() {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if o.held == nil && !o.returned {
		o.cancelled = true
		o.cancel()
	}
}

func (o *openScope) awaitRelease() {
	close(o.granted)
	select {
	case <-o.leave:
	case <-o.held.Done():
		o.Lost()
		<-o.leave
	}
}

func leaveScope(request context.Context, handle Handle, call *Call) (bool, error) {
	o := handle.(*openScope)
	if o.hasLeft {
		// A definite reply would tell an audit that the lock is free, which is still unknown.
		return false, errors.New("With has returned, so its failed release cannot be repeated")
	}
	o.hasLeft, o.lost = true, o.held.Err() != nil
	o.leave <- struct{}{}
	select {
	case <-o.ended:
	case <-request.Done():
		o.cancel()
		<-o.ended
	}
	if o.err != nil {
		if why, _ := refusalIn(o.err); why == "not_owner" {
			return false, nil
		}
	}
	return call.Unconfirmed(o.err)
}
