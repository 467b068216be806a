// A lease lock on one Redis server. Replace the function bodies with calls to your own lock.
// Run it with: lockmark audit --on local:redis --client my_lock.go
package main

import (
	"context"
	"crypto/tls"
	"math/rand"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"lockmark"
)

const (
	ifOwner       = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end "
	releaseScript = ifOwner + "return redis.call('DEL', KEYS[1])"
	renewScript   = ifOwner + "return redis.call('PEXPIRE', KEYS[1], ARGV[2])"
)

var client *redis.Client

func connect(setup *lockmark.Setup) error {
	db, _ := strconv.Atoi(setup.Path)
	// No automatic retries: a repeated SET NX would mistake its own key for another client's.
	options := &redis.Options{Addr: setup.Hosts[0], DB: db, Username: setup.User,
		Password: setup.Password, PoolSize: setup.Clients + 1,
		ReadTimeout: min(time.Second, setup.Lease/2), MaxRetries: -1}
	if setup.TLS {
		options.TLSConfig = &tls.Config{}
	}
	client = redis.NewClient(options)
	setup.Features["validity"] = true
	return client.Ping(context.Background()).Err()
}

func acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	owner, deadline := rand.Uint64(), time.Now().Add(call.Wait)
	for {
		call.ValidUntil = time.Now().Add(call.Lease)
		acquired, err := client.SetNX(ctx, call.Name, owner, call.Lease).Result()
		if acquired {
			return owner, nil
		}
		if err != nil || time.Now().After(deadline) {
			return nil, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func release(ctx context.Context, owner lockmark.Handle, call *lockmark.Call) (bool, error) {
	return client.Eval(ctx, releaseScript, []string{call.Name}, owner).Bool()
}

func renew(ctx context.Context, owner lockmark.Handle, call *lockmark.Call) (bool, error) {
	call.ValidUntil = time.Now().Add(call.Lease)
	lease := call.Lease.Milliseconds()
	return client.Eval(ctx, renewScript, []string{call.Name}, owner, lease).Bool()
}

func wipe(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	return client.Del(ctx, names...).Err()
}

func main() {
	lockmark.Run(lockmark.Adapter{
		Connect: connect, Acquire: acquire, Release: release, Renew: renew, Wipe: wipe,
	})
}
