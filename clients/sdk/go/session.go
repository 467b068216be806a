package lockmark

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

const closeTimeout = 2 * time.Second

// session reads requests and passes them to the clients.
type session struct {
	adapter Adapter
	setup   *Setup
	queues  map[int]chan *Call
	cancels sync.Map // the context.CancelFunc of each acquire or release in progress, by ID
}

// Run serves lockmark's requests until it closes the adapter, then exits the process.
func Run(adapter Adapter) {
	in := bufio.NewReaderSize(os.Stdin, 1<<16)
	hello, err := in.ReadBytes('\n')
	if err != nil {
		os.Exit(0)
	}
	s := &session{adapter: adapter, queues: map[int]chan *Call{}}
	if s.setup, err = parseHello(hello); err == nil {
		err = s.connect()
	}
	if err != nil {
		send(map[string]string{"failed": s.describe(err)})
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

func (s *session) connect() error {
	s.setup.Features["renewable"] = s.adapter.Renew != nil
	if s.adapter.Connect != nil {
		if err := s.adapter.Connect(s.setup); err != nil {
			return err
		}
	}
	features := []string{}
	for name, has := range s.setup.Features {
		if has {
			features = append(features, name)
		}
	}
	sort.Strings(features)
	send(ready{true, 2, features, s.setup.Version, s.setup.Label})
	return nil
}

func (s *session) describe(err error) string {
	text := err.Error()
	for _, password := range []string{s.setup.Password, s.setup.SentinelPassword} {
		if password != "" {
			text = strings.ReplaceAll(text, password, "***")
		}
	}
	return text
}

// read handles one request and returns whether more may follow.
func (s *session) read(in *bufio.Reader) bool {
	line, err := in.ReadBytes('\n')
	received := now()
	if err != nil {
		return false
	}
	var r request
	if err := json.Unmarshal(line, &r); err != nil {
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
	default:
		s.start(r, received)
	}
	return true
}

func (s *session) start(r request, received int64) {
	call := &Call{
		Name: s.setup.Prefix + r.Name, Key: r.Name, Client: r.Client, Shared: r.Shared,
		Lease: milliseconds(r.LeaseMs, 0), Wait: milliseconds(r.WaitMs, 0),
		Grace:   milliseconds(r.GraceMs, 0),
		request: r, received: received, ctx: context.Background(),
	}
	if s.setup.acceptsLost {
		call.loss = &loss{holds: r.Op != "acquire"}
	}
	if (r.Op == "acquire" || r.Op == "release") && s.setup.Features["cancel"] {
		// The context outlives the call, because a library may tie the lock to it.
		ctx, cancel := context.WithCancel(call.ctx)
		call.ctx = ctx
		s.cancels.Store(r.ID, cancel)
	}
	if s.queues[r.Client] == nil {
		s.queues[r.Client] = make(chan *Call, 1024)
		c := &client{session: s, handles: map[place][]Handle{}}
		go c.serve(s.queues[r.Client])
	}
	s.queues[r.Client] <- call
}
