package lockmark

import (
	"context"
	"errors"
	"sync"
	"time"
)

// scopeState is the part of a Scope that only this package uses.
type scopeState struct {
	session *session
	work    func() // runs while the lock is held, and returns when it is to be released
	began   int64
	holding sync.WaitGroup

	// A library may call Hold from another goroutine.
	mutex     sync.Mutex
	phase     *operation // acquire until the lock is held, and then release
	limits    []*time.Timer
	timedOut  bool
	entered   bool            // Hold has been called
	returned  bool            // With has returned
	declined  error           // why Hold returned at once
	held      context.Context // the argument of Hold, if it accepted the lock
	lost      bool            // held ended before the release
	cancelled bool            // lockmark cancelled the acquire
}

func (s *session) newScope(call *Call, work func()) *Scope {
	return &Scope{Call: call, scopeState: scopeState{session: s, work: work, phase: opAcquire}}
}

// run calls With. It returns the error of the release if the lock was held, and otherwise that of
// the acquire.
func (s *Scope) run(ctx context.Context) error {
	s.began = now()
	err := s.callAdapter(ctx)
	switch {
	case s.held == nil:
		return s.acquireError(err)
	case s.lost && (err == nil || isCancellation(err) || errors.Is(err, s.held.Err())):
		return Refused("not_owner")
	}
	return err
}

func (s *Scope) callAdapter(ctx context.Context) (err error) {
	defer s.session.supervise(&s.phase, &err)
	defer func() {
		s.mutex.Lock()
		s.returned = true
		s.stopLimits()
		s.mutex.Unlock()
		s.holding.Wait()
	}()
	return s.session.adapter.With(ctx, s)
}

func (s *Scope) acquireError(err error) error {
	gaveUp := err == nil || isCancellation(err)
	switch {
	case gaveUp && s.cancelled:
		return Refused("cancelled")
	case gaveUp && s.timedOut:
		return Refused("deadline")
	case err != nil:
		return err
	case s.declined != nil:
		return s.declined
	}
	return s.session.notGranted
}

func (s *Scope) limitWait(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.limits = append(s.limits, time.AfterFunc(s.Wait-time.Duration(now()-s.began), cancel))
	return ctx
}

func (s *Scope) stopLimits() {
	for _, limit := range s.limits {
		if !limit.Stop() {
			s.timedOut = true
		}
	}
	s.limits = nil
}

func (s *Scope) hold(ctx context.Context) error {
	if err := s.accept(ctx); err != nil {
		return err
	}
	defer s.holding.Done()
	s.work()
	return nil
}

// accept declines a lock whose context has ended or is about to end. The library may already be
// releasing it, so reporting a grant could fake an overlap.
func (s *Scope) accept(ctx context.Context) error {
	if ctx == nil {
		ctx = context.Background()
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.returned && !opRelease.hasWorked() && !s.timedOut && !s.cancelled {
		abort("Scope.Hold was called after With had returned; " +
			"With must wait until the library has released the lock")
	}
	if s.entered || s.returned {
		return errors.New("lockmark: Scope.Hold can be called only once, before With returns")
	}
	s.entered = true
	if !opRelease.hasWorked() && s.endsWithWait(ctx) {
		abort("the context passed to Scope.Hold ends after Call.Wait, which would end the hold " +
			"too; use scope.LimitWait(ctx) instead of context.WithTimeout(ctx, scope.Wait)")
	}
	s.stopLimits()
	if s.declined = ctx.Err(); s.timedOut || s.cancelled {
		s.declined = context.Canceled
	}
	if s.declined != nil {
		return s.declined
	}
	opAcquire.markWorking()
	s.held, s.phase = ctx, opRelease
	s.holding.Add(1)
	return nil
}

// endsWithWait recognizes context.WithTimeout(ctx, scope.Wait). A library's own deadline for the
// hold follows from the lease instead.
func (s *Scope) endsWithWait(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	fixed := s.session.setup.FixedLease
	mayBeLease := s.Wait == s.Lease || (fixed != 0 && s.Wait == fixed)
	if !ok || len(s.limits) > 0 || !s.session.waits || mayBeLease {
		return false
	}
	difference := time.Until(deadline) + time.Duration(now()-s.began) - s.Wait
	return 0 <= difference && difference < time.Millisecond
}
