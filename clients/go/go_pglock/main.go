// go-pglock's session-level advisory locks. The process has one sql.DB, and each client has one
// connection per key, as the library requires. With the option pool_size, a client returns its
// connection to the pool after each hold.
package main

import (
	"context"
	"database/sql"
	"errors"
	"hash/fnv"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/allisson/go-pglock/v3"
	_ "github.com/lib/pq"

	"lockmark"
)

type place struct {
	client int
	key    string
}

// connection is a lock with its own connection. Only its client uses it.
type connection struct {
	pglock.Lock
	holds []*lockmark.Call // the acquires that have not been released
}

type library struct {
	setup    *lockmark.Setup
	db       *sql.DB
	locks    sync.Map // the *connection of each place, held or not
	isPooled bool
}

// idOf is the number that postgres/advisory locks for this key: see advisory_id() in
// drivers/postgres/connection/tables.hpp.
func idOf(prefix, run, key string) int64 {
	h := fnv.New64a()
	h.Write([]byte(prefix + "lockmark_" + run + "_" + key))
	id := h.Sum64()
	id = (id ^ id>>33) * 0xff51afd7ed558ccd
	id = (id ^ id>>33) * 0xc4ceb9fe1a85ec53
	return int64(id ^ id>>33)
}

func (l *library) connect(setup *lockmark.Setup) (err error) {
	l.setup = setup
	setup.Version = "go-pglock " + lockmark.ModuleVersion("github.com/allisson/go-pglock/v3") +
		", lib/pq " + lockmark.ModuleVersion("github.com/lib/pq")
	for _, feature := range []string{"session-bound", "reentrant", "cancel"} {
		setup.Features[feature] = true
	}
	mode := "disable"
	if setup.TLS && setup.TLSVerify {
		mode = "verify-full"
	} else if setup.TLS {
		mode = "require"
	}
	server := url.URL{Scheme: "postgres", User: url.UserPassword(setup.User, setup.Password),
		Host: setup.Hosts[0], Path: "/" + setup.Path, RawQuery: "sslmode=" + mode}
	if l.db, err = sql.Open("postgres", server.String()); err != nil {
		return err
	}
	// The library's Close returns the connection to the pool with its locks. Without idle
	// connections, the pool closes it.
	l.db.SetMaxIdleConns(-1)
	if size, err := strconv.Atoi(setup.Options["pool_size"]); err == nil {
		l.isPooled = true
		l.db.SetMaxOpenConns(size)
		l.db.SetMaxIdleConns(size)
	}
	ctx, cancel := context.WithTimeout(context.Background(), setup.ConnectTimeout)
	defer cancel()
	return l.db.PingContext(ctx)
}

func (l *library) lockOf(ctx context.Context, call *lockmark.Call) (*connection, error) {
	if lock, ok := l.locks.Load(place{call.Client, call.Key}); ok {
		return lock.(*connection), nil
	}
	lock, err := pglock.NewLock(ctx, idOf(l.setup.Prefix, l.setup.Run, call.Key), l.db)
	isPoolBusy := l.isPooled && errors.Is(err, context.DeadlineExceeded)
	if isPoolBusy || errors.Is(err, context.Canceled) {
		return nil, err
	} else if err != nil {
		return nil, lockmark.Refused("unavailable")
	}
	opened := &connection{Lock: lock}
	l.locks.Store(place{call.Client, call.Key}, opened)
	return opened, nil
}

// discard closes a lock whose connection is no longer usable, which ends its holds.
func (l *library) discard(lock *connection, call *lockmark.Call) {
	if l.isPooled {
		// A connection that still works returns to the pool, so it must not keep any grant.
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		for left := len(lock.holds) + 1; left > 0 && lock.Unlock(ctx) == nil; left-- {
		}
	}
	for _, hold := range lock.holds {
		hold.Lost()
	}
	lock.holds = nil
	l.close(lock, call)
}

func (l *library) close(lock *connection, call *lockmark.Call) {
	lock.Close()
	at := place{call.Client, call.Key}
	if current, _ := l.locks.Load(at); current == lock {
		l.locks.Delete(at)
	}
}

func (l *library) acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	limit := call.Wait
	if call.Wait == 0 {
		limit = call.Grace
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	lock, err := l.lockOf(ctx, call)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, nil // the pool had no free connection
	} else if err != nil {
		return nil, err
	}
	isGranted := true
	if call.Wait == 0 {
		isGranted, err = lock.Lock.Lock(ctx)
	} else {
		err = lock.WaitAndLock(ctx)
	}
	// lib/pq closes the connection when the context ends, even if it then reports success.
	if isGranted && err == nil && ctx.Err() == nil {
		lock.holds = append(lock.holds, call)
		return lock, nil
	}
	if ctx.Err() != nil {
		err = nil
	}
	l.discard(lock, call)
	return nil, err
}

func (l *library) release(ctx context.Context, h lockmark.Handle, c *lockmark.Call) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Wait+c.Grace)
	defer cancel()
	lock := h.(*connection)
	if len(lock.holds) > 0 {
		lock.holds = lock.holds[:len(lock.holds)-1]
	}
	err := lock.Unlock(ctx)
	if err != nil || ctx.Err() != nil {
		l.discard(lock, c)
	} else if l.isPooled && len(lock.holds) == 0 {
		l.close(lock, c)
	}
	if errors.Is(err, sql.ErrConnDone) {
		return false, nil // an earlier call closed the connection
	}
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return false, ctx.Err() // lib/pq returns the server's error instead
	}
	return c.Unconfirmed(err)
}

func main() {
	l := &library{}
	lockmark.Run(lockmark.Adapter{Connect: l.connect, Acquire: l.acquire, Release: l.release})
}
