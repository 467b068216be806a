// redsync 4 with go-redis. With the option retries=off, each acquire makes one attempt.
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"time"

	"github.com/go-redsync/redsync/v4"
	redsyncredis "github.com/go-redsync/redsync/v4/redis"

	"lockmark"
)

// Errors that mean that the nodes refused. Older versions of redsync lack their types.
var refusal = regexp.MustCompile(
	"lock already taken|failed to acquire lock|already expired|failed to extend lock")

// Older versions of redsync do not expose the end of the lease.
type expiring interface{ Until() time.Time }

type library struct {
	nodes      []*redisClient
	locks      *redsync.Redsync
	ownRetries bool
	timedTries bool
	tries      int
	options    []redsync.Option
}

func (l *library) connect(setup *lockmark.Setup) (err error) {
	db, _ := strconv.Atoi(setup.Path)
	l.timedTries = setup.Options["timeout_factor"] != ""
	var pools []redsyncredis.Pool
	for _, address := range setup.Hosts {
		options := &redisOptions{Addr: address, Username: setup.User, Password: setup.Password,
			DB: db, PoolSize: numberOr(setup.Options["pool_size"], setup.Clients+1)}
		if setup.TLS {
			options.TLSConfig = &tls.Config{InsecureSkipVerify: !setup.TLSVerify}
		}
		if l.timedTries {
			obeyDeadlines(options)
		}
		node := newRedisClient(options)
		l.nodes = append(l.nodes, node)
		pools = append(pools, newPool(node))
	}
	l.locks = redsync.New(pools...)
	l.ownRetries = setup.Options["retries"] != "off"
	setup.Version = "redsync " + lockmark.ModuleVersion("github.com/go-redsync/redsync/v4") +
		", go-redis " + lockmark.ModuleVersion(redisModule)
	l.tries = numberOr(setup.Options["tries"], math.MaxInt32)
	if l.options, err = chosenOptions(setup); err != nil {
		return err
	}
	_, setup.Features["validity"] = any(&redsync.Mutex{}).(expiring)
	setup.Features["cancel"] = true
	setup.Features["server-side wait"] = l.ownRetries
	return l.reachMajority(setup.ConnectTimeout)
}

func (l *library) reachMajority(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	failures := make(chan error, len(l.nodes))
	for _, node := range l.nodes {
		go func(n *redisClient) { failures <- n.Ping(ctx).Err() }(node)
	}
	replies := 0
	var last error
	for range l.nodes {
		if err := <-failures; err == nil {
			replies++
		} else {
			last = err
		}
	}
	if replies < len(l.nodes)/2+1 {
		return fmt.Errorf("only %d of %d nodes replied: %w", replies, len(l.nodes), last)
	}
	return nil
}

func unlessRefusal(err error) error {
	if err != nil && refusal.MatchString(err.Error()) {
		return nil
	}
	return err
}

func reportValidity(mutex *redsync.Mutex, call *lockmark.Call) {
	if m, ok := any(mutex).(expiring); ok {
		call.ValidUntil = m.Until()
	}
}

// A client that obeys deadlines would abandon a request at the end of the wait, and so leave its
// key behind. A cancellation only ends the retries.
func (l *library) limitWait(ctx context.Context, wait time.Duration) (context.Context, func()) {
	if !l.timedTries {
		return context.WithTimeout(ctx, wait)
	}
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(wait, cancel)
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

func (l *library) acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	tries := 1
	if l.ownRetries && call.Wait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = l.limitWait(ctx, call.Wait)
		defer cancel()
		tries = l.tries
	}
	options := []redsync.Option{redsync.WithExpiry(call.Lease), redsync.WithTries(tries)}
	mutex := l.locks.NewMutex(call.Name, append(options, l.options...)...)
	if err := mutex.LockContext(ctx); err != nil {
		if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
			return nil, nil
		}
		return nil, unlessRefusal(err)
	}
	reportValidity(mutex, call)
	return mutex, nil
}

func renew(ctx context.Context, handle lockmark.Handle, call *lockmark.Call) (bool, error) {
	mutex := handle.(*redsync.Mutex)
	extended, err := mutex.ExtendContext(ctx)
	if !extended {
		return false, unlessRefusal(err)
	}
	reportValidity(mutex, call)
	return true, nil
}

func release(ctx context.Context, handle lockmark.Handle, _ *lockmark.Call) (bool, error) {
	released, err := handle.(*redsync.Mutex).UnlockContext(ctx)
	if !released {
		return false, unlessRefusal(err)
	}
	return true, nil
}

func (l *library) wipe(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	for _, node := range l.nodes {
		if err := node.Del(ctx, names...).Err(); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	l := &library{}
	lockmark.Run(lockmark.Adapter{
		Connect: l.connect, Acquire: l.acquire, Renew: renew, Release: release, Wipe: l.wipe,
	})
}
