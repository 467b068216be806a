package lockmark

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

const maxLoggedErrors = 50

var errNoHandle = errors.New("the client has no handle for this key")

type operation struct {
	name   string
	worked int32 // atomic: whether it has been granted or refused in this process
}

var (
	opConnect = &operation{name: "connect"}
	opAcquire = &operation{name: "acquire"}
	opRenew   = &operation{name: "renew"}
	opRelease = &operation{name: "release"}
	opWipe    = &operation{name: "wipe"}
)

func (o *operation) hasWorked() bool { return atomic.LoadInt32(&o.worked) != 0 }

func (o *operation) markWorking() {
	if !o.hasWorked() {
		atomic.StoreInt32(&o.worked, 1)
	}
}

var aborting sync.Once

// abort asks lockmark to end the run with this message.
func abort(message string) {
	aborting.Do(func() { send(map[string]string{"failed": message}) })
}

// panicError is a panic of the adapter or its library.
type panicError struct {
	cause  interface{}
	frames []runtime.Frame // innermost first, without those of the runtime and of this package
}

func (p *panicError) Error() string { return fmt.Sprint("panic: ", p.cause) }

func (p *panicError) trace() string {
	text := p.Error()
	for _, frame := range p.frames {
		text += fmt.Sprintf("\n%s\n\t%s:%d", frame.Function, frame.File, frame.Line)
	}
	return text
}

func (p *panicError) isAdapterBug() bool {
	_, isRuntimeError := p.cause.(runtime.Error)
	return isRuntimeError && len(p.frames) > 0 && strings.HasPrefix(p.frames[0].Function, "main.")
}

// In a project, this package has an import path inside the project's module.
var ownFunctions = reflect.TypeOf(Refused("")).PkgPath() + "."

func callerFrames() (kept []runtime.Frame) {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		name := frame.Function
		if !strings.HasPrefix(name, "runtime.") && !strings.HasPrefix(name, "internal/") &&
			!strings.HasPrefix(name, ownFunctions) {
			kept = append(kept, frame)
		}
	}
	return kept
}

// supervise is deferred around a call of the adapter, and turns a panic into an error.
func (s *session) supervise(op **operation, err *error) {
	if cause := recover(); cause != nil {
		crash := &panicError{cause, callerFrames()}
		*err = crash
		// Once the operation has worked, the cause may be a fault that lockmark injected.
		if crash.isAdapterBug() && !(*op).hasWorked() {
			abort(s.redact((*op).name + ": " + crash.trace()))
		}
	} else if _, isRefusal := (*err).(Refused); *err == nil || isRefusal {
		(*op).markWorking()
	}
}

// failure returns nil without an error.
func (s *session) failure(call *Call, err error) *result {
	if err == nil {
		return nil
	}
	if err == errNoHandle {
		return &result{Outcome: "refused", Why: "not_owner", Called: new(bool)}
	}
	why, refused := refusalIn(err)
	if !refused && call.ctx.Err() != nil && isCancellation(err) {
		refused, why = true, "cancelled"
	}
	if why == "cancelled" && call.op == opRelease {
		return &result{Outcome: "doubt", Why: "lost", Cancelled: true}
	}
	if refused {
		return &result{Outcome: "refused", Why: string(why)}
	}
	return s.doubt(call.op, err)
}

func refusalIn(err error) (Refused, bool) {
	if why, ok := err.(Refused); ok {
		return why, true
	}
	var why Refused
	ok := errors.As(err, &why)
	return why, ok
}

// Many libraries keep only the text of the context's error.
func isCancellation(err error) bool {
	return errors.Is(err, context.Canceled) || strings.Contains(errorText(err), "context canceled")
}

// errorText also accepts an error that holds a nil pointer, whose Error method may panic.
func errorText(err error) string {
	if value := reflect.ValueOf(err); value.Kind() == reflect.Ptr && value.IsNil() {
		return fmt.Sprintf("the error is a nil %T instead of nil", err)
	}
	return err.Error()
}

// describeError starts with the panic if a library has recovered from one and wrapped it.
func describeError(err error) string {
	text := errorText(err)
	var defect runtime.Error
	if value := reflect.ValueOf(err); value.Kind() == reflect.Ptr && value.IsNil() {
		return text
	}
	if errors.As(err, &defect) {
		return fmt.Sprintf("panic: %v (recovered as: %s)", defect, text)
	}
	return text
}

// errorLog keeps repeated errors from flooding standard error.
type errorLog struct {
	sync.Mutex
	panics, errors map[string]bool
}

func (s *session) doubt(op *operation, err error) *result {
	r := &result{Outcome: "doubt", Why: "lost", Error: s.redact(describeError(err))}
	log := &s.errorLog
	log.Lock()
	defer log.Unlock()
	if crash, ok := err.(*panicError); ok && len(crash.frames) > 0 {
		origin := fmt.Sprintf("%T %s:%d", crash.cause, crash.frames[0].File, crash.frames[0].Line)
		if !log.panics[origin] {
			log.panics[origin] = true
			r.Trace = s.redact(crash.trace())
			fmt.Fprintf(os.Stderr, "%s: %s\n", op.name, r.Trace)
		}
	} else if len(log.errors) < maxLoggedErrors && !log.errors[r.Error] {
		log.errors[r.Error] = true
		fmt.Fprintf(os.Stderr, "%s: %s\n", op.name, r.Error)
		if len(log.errors) == maxLoggedErrors {
			fmt.Fprintln(os.Stderr, "Further errors are not logged.")
		}
	}
	return r
}

// secretsOf returns the passwords as they are, and as a quoted string or a URL spells them.
func secretsOf(setup *Setup) (secrets []string) {
	if end := strings.LastIndex(setup.URL, "@"); end >= 0 {
		// The parts are the scheme, the user and the password.
		if parts := strings.SplitN(setup.URL[:end], ":", 3); len(parts) == 3 && parts[2] != "" {
			secrets = append(secrets, parts[2])
		}
	}
	for _, password := range []string{setup.Password, setup.SentinelPassword} {
		if quoted := strconv.Quote(password); password != "" {
			secrets = append(secrets, quoted[1:len(quoted)-1], password)
		}
	}
	return secrets
}

func (s *session) redact(text string) string {
	for _, secret := range s.secrets {
		text = strings.ReplaceAll(text, secret, "***")
	}
	return text
}
