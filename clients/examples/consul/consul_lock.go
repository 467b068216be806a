// The lock of Consul's Go client, on a server that lockmark has no driver for.
// Run it with: lockmark audit --on tcp://127.0.0.1:8500 --client consul_lock.go
package main

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"

	"lockmark"
)

var (
	client  *api.Client
	options api.LockOptions
)

type hold struct {
	lock     *api.Lock
	released atomic.Bool
}

func connect(setup *lockmark.Setup) (err error) {
	config := &api.Config{Address: setup.Hosts[0], Scheme: "http", Token: setup.Password}
	if setup.TLS {
		config.Scheme = "https"
		config.TLSConfig = api.TLSConfig{CAFile: setup.TLSCA, InsecureSkipVerify: !setup.TLSVerify}
	}
	if client, err = api.NewClient(config); err != nil {
		return err
	}
	// Consul may keep a session for twice its TTL, and by default blocks its locks for 15 s more.
	ttl := (setup.SessionTimeout / 2).String()
	session := &api.SessionEntry{TTL: ttl, LockDelay: time.Millisecond}
	options = api.LockOptions{SessionTTL: ttl, SessionOpts: session, LockTryOnce: true}
	setup.Features["session-bound"] = true
	setup.Features["session timeout"] = true
	setup.Version = "Consul API " + lockmark.ModuleVersion("github.com/hashicorp/consul/api")

	// A common mistake, to try the checks on: Consul takes all users of a session for one owner.
	if setup.Options["session"] == "shared" {
		if options.Session, _, err = client.Session().Create(session, nil); err == nil {
			go client.Session().RenewPeriodic(ttl, options.Session, nil, nil)
		}
		return err
	}
	_, err = client.Status().Leader()
	return err
}

func acquire(_ context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	mine := options
	mine.Key, mine.LockWaitTime = call.Name, max(call.Wait, time.Millisecond)
	lock, err := client.LockOpts(&mine)
	if err != nil {
		return nil, err
	}
	timeout, cancel := context.WithTimeout(context.Background(), mine.LockWaitTime)
	defer cancel()
	lost, err := lock.Lock(timeout.Done())
	if lost == nil {
		return nil, err
	}
	held := &hold{lock: lock}
	go func() {
		// The library also closes this channel after a release.
		if <-lost; !held.released.Load() {
			call.Lost()
		}
	}()
	return held, nil
}

func release(_ context.Context, handle lockmark.Handle, call *lockmark.Call) (bool, error) {
	held := handle.(*hold)
	held.released.Store(true)
	err := held.lock.Unlock()
	if errors.Is(err, api.ErrLockNotHeld) {
		return false, nil
	}
	return call.Unconfirmed(err)
}

func wipe(_ context.Context, names []string) error {
	for _, name := range names {
		if _, err := client.KV().Delete(name, nil); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	lockmark.Run(lockmark.Adapter{Connect: connect, Acquire: acquire, Release: release, Wipe: wipe})
}
