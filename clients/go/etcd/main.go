// etcd's Go client: concurrency.Mutex, or one side of recipe.RWMutex. The process has one
// connection, and each client has its own session.
package main

import (
	"context"
	"errors"
	"reflect"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"

	"lockmark"
)

const module = "go.etcd.io/etcd/client/v3"

// The texts of errors, because older versions lack some of their variables.
const (
	sessionExpired = "mutex: session is expired"
	lockReleased   = "mutex: lock has already been released"
	leaseNotFound  = "etcdserver: requested lease not found"
)

// unlock is the handle of a held lock.
type unlock func(context.Context) error

type library struct {
	sessions
	kind string
}

func (l *library) connect(setup *lockmark.Setup) (err error) {
	l.setup, l.kind = setup, setup.Options["kind"]
	l.live, l.lost = map[int]*concurrency.Session{}, map[int]bool{}
	setup.Version = "etcd's Go client " + lockmark.ModuleVersion(module)
	isMutex := l.kind != "read" && l.kind != "write"
	for _, feature := range []string{"fencing token", "cancel", "fair"} {
		setup.Features[feature] = isMutex
	}
	setup.Features["no timeout"] = !isMutex
	setup.Features["shared mode"] = l.kind == "write"
	if _, ok := createRevision(&concurrency.Mutex{}); isMutex && !ok {
		return errors.New("cannot read the fencing token from Mutex.IsOwner in " + setup.Version +
			"; use etcd@3.7.0 or earlier")
	}
	// An option that is not set gives zero, which is the library's default.
	pingAfter, _ := time.ParseDuration(setup.Options["keepalive_time"])
	pingTimeout, _ := time.ParseDuration(setup.Options["keepalive_timeout"])
	l.etcd, err = clientv3.New(clientv3.Config{Endpoints: setup.Hosts,
		Username: setup.User, Password: setup.Password, DialTimeout: setup.ConnectTimeout,
		DialKeepAliveTime: pingAfter, DialKeepAliveTimeout: pingTimeout})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), setup.ConnectTimeout)
	defer cancel()
	_, err = l.etcd.Get(ctx, setup.Prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	return err
}

// Mutex has TryLock and its error since version 3.5. RWMutex has neither.
type tryLocker interface{ TryLock(context.Context) error }

const lockedByOther = "mutex: Locked by another session"

func (l *library) triesOnce(call *lockmark.Call) bool {
	_, canTry := any((*concurrency.Mutex)(nil)).(tryLocker)
	return canTry && call.Wait == 0 && !call.Shared && l.kind != "read" && l.kind != "write"
}

func (l *library) acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	limit := call.Wait
	if l.triesOnce(call) {
		limit = call.Grace
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	session, err := l.of(ctx, call.Client)
	if errors.Is(err, context.Canceled) {
		return nil, err
	} else if err != nil {
		return nil, lockmark.Refused("unavailable")
	}
	held, err := l.lock(ctx, session, call)
	if err != nil && err.Error() == lockedByOther {
		return nil, nil
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, nil
	}
	if err != nil && err.Error() == leaseNotFound {
		// The session has expired, but its next keep-alive has not noticed yet.
		session.Orphan()
		return l.acquire(ctx, call)
	}
	if err != nil && err.Error() == sessionExpired {
		return nil, lockmark.Refused("unavailable")
	}
	return held, err
}

func (l *library) lock(
	ctx context.Context, session *concurrency.Session, call *lockmark.Call,
) (unlock, error) {
	if l.kind == "read" || call.Shared {
		rw := recipe.NewRWMutex(session, call.Name)
		return lockWithin(ctx, rw.RLock, rw.RUnlock)
	}
	if l.kind == "write" {
		rw := recipe.NewRWMutex(session, call.Name)
		return lockWithin(ctx, rw.Lock, rw.Unlock)
	}
	mutex := concurrency.NewMutex(session, call.Name)
	take := mutex.Lock
	if l.triesOnce(call) {
		take = any(mutex).(tryLocker).TryLock
	}
	if err := take(ctx); err != nil {
		return nil, err
	}
	call.Token, _ = createRevision(mutex) // connect has checked that this works
	return mutex.Unlock, nil
}

// createRevision returns the revision that created the mutex's key, which orders its holders.
// IsOwner returns it in a protobuf message, which is behind GetCompare since version 3.7.
// Reflection on the exported names lets this compile with both types.
func createRevision(mutex *concurrency.Mutex) (int64, bool) {
	owner := mutex.IsOwner()
	value := reflect.ValueOf(&owner)
	if getter := value.MethodByName("GetCompare"); getter.IsValid() {
		value = getter.Call(nil)[0]
	}
	for _, field := range []string{"TargetUnion", "CreateRevision"} {
		for value.Kind() == reflect.Pointer || value.Kind() == reflect.Interface {
			value = value.Elem()
		}
		if value.Kind() != reflect.Struct {
			return 0, false
		}
		value = value.FieldByName(field)
	}
	if !value.CanInt() {
		return 0, false
	}
	return value.Int(), true
}

// lockWithin adds a timeout, which RWMutex lacks. A grant after the timeout is released at once.
func lockWithin(ctx context.Context, take, drop func() error) (unlock, error) {
	result := make(chan error, 1)
	go func() { result <- take() }()
	select {
	case err := <-result:
		return func(context.Context) error { return drop() }, err
	case <-ctx.Done():
		go func() {
			if <-result == nil {
				drop()
			}
		}()
		return nil, ctx.Err()
	}
}

func release(ctx context.Context, held lockmark.Handle, call *lockmark.Call) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, call.Wait+call.Grace)
	defer cancel()
	err := held.(unlock)(ctx)
	if err != nil && err.Error() == lockReleased {
		return false, nil
	}
	return call.Unconfirmed(err)
}

func (l *library) wipe(ctx context.Context, _ []string) error {
	_, err := l.etcd.Delete(ctx, l.setup.Prefix, clientv3.WithPrefix())
	return err
}

func main() {
	l := &library{}
	lockmark.Run(lockmark.Adapter{
		Connect: l.connect, Acquire: l.acquire, Release: release, Wipe: l.wipe, Close: l.close,
	})
}
