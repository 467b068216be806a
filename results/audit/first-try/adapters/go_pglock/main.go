// go-pglock 2. A Lock has its own connection, which only Unlock returns to the pool.
package main

import (
	"context"
	"database/sql"
	"hash/fnv"
	"net/url"

	"github.com/allisson/go-pglock/v2"
	_ "github.com/lib/pq"

	"lockmark"
)

var (
	db  *sql.DB
	run string
)

func connect(setup *lockmark.Setup) (err error) {
	setup.Features["session-bound"], setup.Features["reentrant"] = true, true
	run = setup.Run
	server := url.URL{Scheme: "postgres", User: url.UserPassword(setup.User, setup.Password),
		Host: setup.Hosts[0], Path: "/" + setup.Path, RawQuery: "sslmode=disable"}
	if db, err = sql.Open("postgres", server.String()); err != nil {
		return err
	}
	return db.Ping()
}

func take(ctx context.Context, lock *pglock.Lock, call *lockmark.Call) (bool, error) {
	if call.Wait == 0 {
		return lock.Lock(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, call.Wait)
	defer cancel()
	err := lock.WaitAndLock(ctx)
	// lib/pq closes the connection when the context ends, even if it then reports success.
	if ctx.Err() != nil {
		return false, nil
	}
	return err == nil, err
}

func acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	lock, held := call.Handle.(*pglock.Lock)
	if !held {
		id := fnv.New64a()
		id.Write([]byte(run + call.Name))
		created, err := pglock.NewLock(ctx, int64(id.Sum64()), db)
		if err != nil {
			return nil, lockmark.Refused("unavailable")
		}
		lock = &created
	}
	taken, err := take(ctx, lock, call)
	if taken {
		return lock, nil
	}
	if !held {
		lock.Unlock(ctx) // returns the connection
	}
	return nil, err
}

func release(ctx context.Context, lock lockmark.Handle, call *lockmark.Call) (bool, error) {
	return call.Unconfirmed(lock.(*pglock.Lock).Unlock(ctx))
}

func main() {
	lockmark.Run(lockmark.Adapter{Connect: connect, Acquire: acquire, Release: release})
}
