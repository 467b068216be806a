// redsync 4.0 on one Redis server. The library limits a wait by a number of tries.
package main

import (
	"context"
	"errors"
	"time"

	"github.com/go-redis/redis/v8"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v8"

	"lockmark"
)

const retryDelay = 100 * time.Millisecond

var locks *redsync.Redsync

func connect(setup *lockmark.Setup) error {
	client := redis.NewClient(&redis.Options{Addr: setup.Hosts[0], Password: setup.Password})
	locks = redsync.New(goredis.NewPool(client))
	return client.Ping(context.Background()).Err()
}

func acquire(_ context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	retries := int((call.Wait + retryDelay - 1) / retryDelay)
	mutex := locks.NewMutex(call.Name, redsync.WithExpiry(call.Lease),
		redsync.WithTries(1+retries), redsync.WithRetryDelay(retryDelay))
	err := mutex.Lock()
	if errors.Is(err, redsync.ErrFailed) {
		return nil, nil
	}
	return mutex, err
}

func renew(_ context.Context, mutex lockmark.Handle, _ *lockmark.Call) (bool, error) {
	return mutex.(*redsync.Mutex).Extend()
}

func release(_ context.Context, mutex lockmark.Handle, _ *lockmark.Call) (bool, error) {
	return mutex.(*redsync.Mutex).Unlock()
}

func main() {
	lockmark.Run(lockmark.Adapter{
		Connect: connect, Acquire: acquire, Renew: renew, Release: release,
	})
}
