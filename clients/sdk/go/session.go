package lockmark

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"sort"
	"sync"
	"time"
)

const closeTimeout = 2 * time.Second

// session reads requests and passes them to the clients.
type session struct {
	adapter  Adapter
	setup    *Setup
	secrets  []string
	errorLog errorLog
	clients  map[int]*client
	cancels  sync.Map // the context.CancelFunc of each acquire or release in progress, by ID

	// These follow from the features.
	isReentrant, waits bool
	notGranted         error

	mutex sync.Mutex // guards the plan's queues and those of the clients
	plan  *plan
}

func run(adapter Adapter) {
	in := bufio.NewReaderSize(openRequests(), 1<<16)
	hello, err := in.ReadBytes('\n')
	if err != nil {
		os.Exit(0)
	}
	s := &session{
		adapter: adapter, clients: map[int]*client{},
		errorLog: errorLog{panics: map[string]bool{}, errors: map[string]bool{}},
	}
	s.setup, err = parseHello(hello)
	s.secrets = secretsOf(s.setup)
	if err == nil {
		err = s.connect()
	}
	if err != nil {
		message := errorText(err)
		if crash, ok := err.(*panicError); ok {
			message = "connect: " + crash.trace()
		}
		abort(s.redact(message))
		in.ReadBytes('\n')
		os.Exit(1)
	}
	for s.read(in) {
	}
	if adapter.Close != nil {
		time.AfterFunc(closeTimeout, func() { os.Exit(0) })
		adapter.Close()
	}
	os.Exit(0)
}

func checkFunctions(a Adapter) error {
	switch {
	case a.With != nil && (a.Acquire != nil || a.Release != nil):
		return errors.New("lockmark.Adapter has both With and Acquire or Release; keep one form")
	case a.With == nil && a.Acquire == nil:
		return errors.New("lockmark.Adapter has no Acquire; set Acquire and Release, or With")
	case a.With == nil && a.Release == nil:
		return errors.New("lockmark.Adapter has no Release; set Acquire and Release, or With")
	}
	return nil
}

func (s *session) connect() (err error) {
	defer s.supervise(&opConnect, &err)
	if err := checkFunctions(s.adapter); err != nil {
		return err
	}
	s.setup.Features["renewable"] = s.adapter.Renew != nil
	if s.adapter.Connect != nil {
		if err := s.adapter.Connect(s.setup); err != nil {
			return err
		}
	}
	if lease := s.setup.FixedLease; lease != 0 {
		if lease < time.Millisecond || lease > 24*time.Hour {
			return fmt.Errorf("setup.FixedLease is %v; expected a duration from 1 ms to 24 hours", lease)
		}
		s.setup.Features["lease"] = true
	}
	if s.adapter.With != nil {
		s.splitScope()
	}
	s.isReentrant, s.waits = s.setup.Features["reentrant"], s.setup.Features["server-side wait"]
	if s.notGranted = Refused("busy"); s.waits {
		s.notGranted = Refused("deadline")
	}
	features := []string{}
	for name, has := range s.setup.Features {
		if has {
			features = append(features, name)
		}
	}
	sort.Strings(features)
	send(ready{
		Ready: true, Protocol: protocolVersion, Features: features, Version: s.setup.Version,
		Label: s.setup.Label, Wipes: s.adapter.Wipe != nil,
		FixedLeaseMs: s.setup.FixedLease.Milliseconds(),
	})
	return nil
}

// read handles one request and returns whether more may follow.
func (s *session) read(in *bufio.Reader) bool {
	line, err := in.ReadBytes('\n')
	received := now()
	if err != nil {
		return false
	}
	r, err := parseRequest(line)
	if err != nil {
		fmt.Fprintln(os.Stderr, "invalid request:", err)
		return false
	}
	switch r.Op {
	case "close":
		return false
	case "cancel":
		if cancel, ok := s.cancels.Load(r.ID); ok {
			cancel.(context.CancelFunc)()
		}
	case "plan", "cycles":
		if err = s.updatePlan(r); err == nil {
			s.plan.log.reply(r.ID)
		}
	default:
		err = s.start(r, received)
	}
	if err != nil {
		abort(r.Op + ": " + err.Error())
	}
	return true
}

func (s *session) client(number int) *client {
	c := s.clients[number]
	if c == nil {
		c = &client{session: s, number: number, alarm: newAlarm(), handles: map[place][]Handle{}}
		s.clients[number] = c
		go c.serve()
	}
	return c
}

func (s *session) updatePlan(r *request) (err error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if (r.Op == "plan") != (s.plan == nil) {
		return errors.New("expected one plan before all cycles")
	}
	if r.Op == "plan" {
		clients := make([]*client, s.setup.Clients)
		for number := range clients {
			clients[number] = s.client(number)
		}
		s.plan, err = newPlan(r, clients)
		return err
	}
	if r.Discard || r.Hurry {
		s.plan.discard()
	}
	if r.Hurry {
		s.plan.hurry()
	}
	return s.plan.add(r.Cycles)
}

var requestedOperations = map[string]*operation{
	"acquire": opAcquire, "renew": opRenew, "release": opRelease, "wipe": opWipe,
}

func (s *session) start(r *request, received int64) error {
	op := requestedOperations[r.Op]
	if op == nil {
		return errors.New("unknown request")
	}
	call := &Call{
		Name: s.setup.Prefix + r.Name, Key: r.Name, Client: r.Client, Shared: r.Shared,
		Lease: milliseconds(r.LeaseMs, 0), Wait: milliseconds(r.WaitMs, 0),
		Grace:     milliseconds(r.GraceMs, 0),
		callState: callState{op: op, request: r, received: received, ctx: context.Background()},
	}
	call.loss = &loss{holds: op != opAcquire}
	if (op == opAcquire || op == opRelease) && s.setup.Features["cancel"] {
		// The context outlives the call, because a library may tie the lock to it.
		ctx, cancel := context.WithCancel(call.ctx)
		call.ctx = ctx
		s.cancels.Store(r.ID, cancel)
	}
	c := s.client(r.Client)
	s.mutex.Lock()
	c.requests = append(c.requests, call)
	s.mutex.Unlock()
	c.alarm.ring()
	return nil
}
