package lockmark

import (
	"encoding/json"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
)

const protocolVersion = 3

type request struct {
	Op      string   `json:"op"`
	ID      uint64   `json:"id"`
	Key     uint64   `json:"key"`
	Name    string   `json:"name"`
	Names   []string `json:"names"`
	Client  int      `json:"client"`
	Shared  bool     `json:"shared"`
	LeaseMs int64    `json:"lease_ms"`
	WaitMs  int64    `json:"wait_ms"`
	GraceMs int64    `json:"grace_ms"`

	OldHandle bool `json:"old_handle"`

	EpochMs int64     `json:"epoch_ms"`
	Open    bool      `json:"open"`
	RetryNs [][]int64 `json:"retry_ns"`
	Cycles  cycleList `json:"cycles"`
	Discard bool      `json:"discard"`
	Hurry   bool      `json:"hurry"`
}

type ready struct {
	Ready    bool     `json:"ready"`
	Protocol int      `json:"protocol"`
	Features []string `json:"features"`
	Version  string   `json:"version,omitempty"`
	Label    string   `json:"label,omitempty"`
	Wipes    bool     `json:"wipes"`

	FixedLeaseMs int64 `json:"fixed_lease_ms,omitempty"`
}

// result is how a call ended.
type result struct {
	Outcome   string `json:"outcome"`
	Why       string `json:"why,omitempty"`
	Error     string `json:"error,omitempty"`
	Trace     string `json:"trace,omitempty"`
	Cancelled bool   `json:"cancelled,omitempty"`
	Called    *bool  `json:"called,omitempty"`
}

type reply struct {
	ID uint64 `json:"id"`
	result
	Token     int64  `json:"token,omitempty"`
	ValidMs   *int64 `json:"valid_ms,omitempty"`
	Confirmed *bool  `json:"confirmed,omitempty"`
	Received  int64  `json:"received"`
	Began     int64  `json:"began"`
	Ended     int64  `json:"ended"`
	Sent      int64  `json:"sent"`
}

var (
	replies = takeStandardOutput()
	writing sync.Mutex
)

func takeStandardOutput() *os.File {
	fd, err := syscall.Dup(1)
	if err == nil {
		syscall.CloseOnExec(fd)
		err = syscall.Dup3(2, 1, 0)
	}
	if err != nil {
		panic("lockmark: cannot redirect standard output: " + err.Error())
	}
	return os.NewFile(uintptr(fd), "replies")
}

// openRequests returns standard input, read through the network poller if possible. A blocking
// read would keep one of the scheduler's processors from the clients for up to 10 ms each time.
func openRequests() *os.File {
	info, err := os.Stdin.Stat()
	isStream := err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0
	if !isStream {
		return os.Stdin
	}
	// The replies must stay blocking, so a socket that carries both is left as it is.
	if output, err := replies.Stat(); err != nil || os.SameFile(info, output) {
		return os.Stdin
	}
	if syscall.SetNonblock(0, true) != nil {
		return os.Stdin
	}
	return os.NewFile(0, "requests")
}

func send(message interface{}) {
	line, _ := json.Marshal(message)
	sendLine(append(line, '\n'))
}

func sendLine(line []byte) {
	writing.Lock()
	defer writing.Unlock()
	replies.Write(line)
}

func milliseconds(ms, preset int64) time.Duration {
	if ms == 0 {
		ms = preset
	}
	return time.Duration(ms) * time.Millisecond
}

func parseHello(line []byte) (*Setup, error) {
	var hello struct {
		Setup
		LeaseMs   int64 `json:"lease_ms"`
		SessionMs int64 `json:"session_ms"`
		WithinMs  int64 `json:"within_ms"`
	}
	err := json.Unmarshal(line, &hello)
	setup := &hello.Setup
	setup.Lease = milliseconds(hello.LeaseMs, 30000)
	setup.SessionTimeout = milliseconds(hello.SessionMs, 10000)
	setup.ConnectTimeout = milliseconds(hello.WithinMs, 5000)
	hasSession := setup.Scheme == "zookeeper" || setup.Scheme == "etcd"
	setup.Features = map[string]bool{
		"server-side wait": true,
		"lease":            strings.HasPrefix(setup.Scheme, "redis"),
		"session-bound":    hasSession,
		"session timeout":  hasSession,
	}
	return setup, err
}
