package lockmark

import (
	"encoding/json"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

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
}

type ready struct {
	Ready    bool     `json:"ready"`
	Protocol int      `json:"protocol"`
	Features []string `json:"features"`
	Version  string   `json:"version,omitempty"`
	Label    string   `json:"label,omitempty"`
}

type reply struct {
	ID        uint64 `json:"id"`
	Outcome   string `json:"outcome"`
	Why       string `json:"why,omitempty"`
	Error     string `json:"error,omitempty"`
	Token     int64  `json:"token,omitempty"`
	ValidMs   *int64 `json:"valid_ms,omitempty"`
	Confirmed *bool  `json:"confirmed,omitempty"`
	Cancelled bool   `json:"cancelled,omitempty"`
	Called    *bool  `json:"called,omitempty"`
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

func send(message interface{}) {
	line, _ := json.Marshal(message)
	writing.Lock()
	defer writing.Unlock()
	replies.Write(append(line, '\n'))
}

// now reads CLOCK_MONOTONIC, whose value package time does not expose.
func now() int64 {
	const clockMonotonic = 1
	var t syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&t)), 0)
	return t.Nano()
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

		Accepts []string `json:"accepts"`
	}
	err := json.Unmarshal(line, &hello)
	setup := &hello.Setup
	setup.Lease = milliseconds(hello.LeaseMs, 30000)
	setup.SessionTimeout = milliseconds(hello.SessionMs, 10000)
	setup.ConnectTimeout = milliseconds(hello.WithinMs, 5000)
	for _, message := range hello.Accepts {
		setup.acceptsLost = setup.acceptsLost || message == "lost"
	}
	hasSession := setup.Scheme == "zookeeper" || setup.Scheme == "etcd"
	setup.Features = map[string]bool{
		"server-side wait": true,
		"lease":            strings.HasPrefix(setup.Scheme, "redis"),
		"session-bound":    hasSession,
		"session timeout":  hasSession,
	}
	return setup, err
}
