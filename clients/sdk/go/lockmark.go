// Package lockmark connects a lock client to lockmark: fill in an Adapter and pass it to Run.
//
// Importing the package redirects standard output to standard error, because the protocol needs
// standard output for itself. See docs/reference/adapter-helpers.md.
package lockmark

import (
	"context"
	"runtime/debug"
	"time"
)

// Handle is any value that identifies a held lock.
type Handle = interface{}

// Adapter is a lock client. It needs either Acquire and Release, or With. Each client calls them
// from its own goroutine. An error other than a Refused means that the outcome is unknown.
type Adapter struct {
	// Connect connects to the server in the Setup.
	Connect func(*Setup) error
	// Acquire returns a handle, or nil without the lock. The context has no deadline and ends only
	// if lockmark cancels the call.
	Acquire func(context.Context, *Call) (Handle, error)
	// Release returns whether the client still owned the lock. See also Call.Unconfirmed. The
	// context is as for Acquire. A Release that returns an error keeps its handle. An audit may
	// also pass a handle that was already released.
	Release func(context.Context, Handle, *Call) (bool, error)
	// With replaces Acquire and Release for a lock that a callback or a context holds. It acquires
	// the lock, calls Scope.Hold and releases the lock. Without the lock, it returns nil and does
	// not call Hold. The context is as for Acquire.
	With func(context.Context, *Scope) error
	// Renew extends the lease to Call.Lease from now. The result is as for Release.
	Renew func(context.Context, Handle, *Call) (bool, error)
	// Wipe deletes the data of these keys from the server.
	Wipe func(ctx context.Context, names []string) error
	// Close disconnects. The process exits after two seconds at most.
	Close func()
}

// Run serves lockmark's requests until it closes the adapter, then exits the process.
func Run(adapter Adapter) { run(adapter) }

// Refused is the error of a call that certainly had no effect: "busy", "deadline", "not_owner",
// "unavailable" or "cancelled".
type Refused string

func (r Refused) Error() string { return "refused: " + string(r) }

// Server describes the server to connect to.
type Server struct {
	Scheme           string            `json:"scheme"`
	Hosts            []string          `json:"hosts"` // "host:port"
	User             string            `json:"user"`
	Password         string            `json:"password"`
	Path             string            `json:"path"`
	SentinelUser     string            `json:"sentinel_user"`
	SentinelPassword string            `json:"sentinel_password"`
	TLS              bool              `json:"tls"`
	TLSVerify        bool              `json:"tls_verify"`
	TLSCA            string            `json:"tls_ca"`
	TLSNames         map[string]string `json:"tls_names"`
	NAT              map[string]string `json:"nat"`
}

// Setup is the server and the settings of this process. Connect may change Features, Version,
// Label and FixedLease.
type Setup struct {
	Server   `json:"server"`
	URL      string            `json:"target"`
	Options  map[string]string `json:"options"`
	Run      string            `json:"run"`
	Prefix   string            `json:"prefix"`
	Instance string            `json:"instance"`
	Clients  int               `json:"clients"`

	Lease          time.Duration `json:"-"`
	SessionTimeout time.Duration `json:"-"`
	ConnectTimeout time.Duration `json:"-"`

	Features map[string]bool `json:"-"`
	Version  string          `json:"-"`
	Label    string          `json:"-"`

	// FixedLease is the lease of a library that ignores Call.Lease, or zero.
	FixedLease time.Duration `json:"-"`
}

// Alive reports that the session was lost or is working again. Any goroutine may call it.
func (*Setup) Alive(alive bool) { send(map[string]bool{"alive": alive}) }

// Call is one request.
type Call struct {
	Name   string // the key's name on the server
	Key    string // the same name without the prefix
	Client int
	Shared bool
	Lease  time.Duration
	Wait   time.Duration
	Grace  time.Duration

	Handle     Handle    // the client's latest handle for this key, or nil; Renew may replace it
	Token      int64     // set this to report a fencing token
	ValidUntil time.Time // set this to report the end of the lease

	callState
}

// Lost reports that the library said this lock was lost. Any goroutine may call it at any time.
func (c *Call) Lost() { c.reportLoss() }

// Unconfirmed is the result of a Release or Renew whose library does not say whether the client
// still owned the lock: return call.Unconfirmed(mutex.Unlock(ctx)).
func (c *Call) Unconfirmed(err error) (bool, error) {
	c.unconfirmed = true
	return err == nil, err
}

// Scope is one call of Adapter.With. Set Token, ValidUntil and Handle before calling Hold.
type Scope struct {
	*Call

	scopeState
}

// Hold is the work that the lock protects. It returns when it is time to release the lock. Pass
// the context that the library provides for that work: if it ends, the lock is reported as lost.
func (s *Scope) Hold(ctx context.Context) error { return s.hold(ctx) }

// LimitWait returns a context that ends after Call.Wait, unless Hold has been called by then.
// Unlike context.WithTimeout, it cannot end a hold.
func (s *Scope) LimitWait(ctx context.Context) context.Context { return s.limitWait(ctx) }

// ModuleVersion returns the version of a module in this program, such as "v4.12.1".
func ModuleVersion(path string) string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			if module.Path == path {
				return module.Version
			}
		}
	}
	return "(unknown version)"
}
