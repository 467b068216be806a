// pglock, which holds a row and changes its version with each heartbeat. A waiter takes the lock
// over if the version stays the same for one lease. The option driver=pgx replaces lib/pq with pgx.
package main

import (
	"context"
	"database/sql"
	"errors"
	"net/url"
	"sync/atomic"
	"time"

	"cirello.io/pglock"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"

	"lockmark"
)

// The ratio of the library's default lease to its default heartbeat interval.
const heartbeatsPerLease = pglock.DefaultLeaseDuration / pglock.DefaultHeartbeatFrequency

type hold struct {
	lock      *pglock.Lock
	releasing atomic.Bool
}

var (
	client *pglock.Client
	run    string
)

func connect(setup *lockmark.Setup) error {
	for _, feature := range []string{"lease", "watchdog", "cancel"} {
		setup.Features[feature] = true
	}
	run = setup.Run
	server := url.URL{Scheme: "postgres", User: url.UserPassword(setup.User, setup.Password),
		Host: setup.Hosts[0], Path: "/" + setup.Path, RawQuery: "sslmode=disable"}
	driver, newClient := "postgres", pglock.New
	if name := setup.Options["driver"]; name != "" {
		driver, newClient = name, pglock.UnsafeNew // New accepts only lib/pq.
	}
	db, err := sql.Open(driver, server.String())
	if err != nil {
		return err
	}
	client, err = newClient(db, pglock.WithLeaseDuration(setup.Lease),
		pglock.WithHeartbeatFrequency(setup.Lease/heartbeatsPerLease))
	if err != nil {
		return err
	}
	return client.TryCreateTable()
}

func acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	// By default, the heartbeats end with the context of the acquire.
	options := []pglock.LockOption{pglock.WithCustomHeartbeatContext(context.Background())}
	if call.Wait == 0 {
		options = append(options, pglock.FailIfLocked())
	} else {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, call.Wait)
		defer cancel()
	}
	lock, err := client.AcquireContext(ctx, run+call.Name, options...)
	if errors.Is(err, pglock.ErrNotAcquired) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	held := &hold{lock: lock}
	go held.reportLoss(call)
	return held, nil
}

// reportLoss polls IsReleased, because an acquired lock has no callback or channel for its loss.
func (h *hold) reportLoss(call *lockmark.Call) {
	for !h.releasing.Load() && !h.lock.IsReleased() {
		time.Sleep(10 * time.Millisecond)
	}
	if !h.releasing.Load() {
		call.Lost()
	}
}

func release(ctx context.Context, handle lockmark.Handle, _ *lockmark.Call) (bool, error) {
	held := handle.(*hold)
	held.releasing.Store(true)
	err := client.ReleaseContext(ctx, held.lock)
	if errors.Is(err, pglock.ErrLockAlreadyReleased) {
		return false, nil
	}
	return err == nil, err
}

func main() {
	lockmark.Run(lockmark.Adapter{Connect: connect, Acquire: acquire, Release: release})
}
