// go-zero's RedisLock. Acquire tries once, and calling it again on a held lock renews the lease.
package main

import (
	"context"
	"errors"
	"math"

	"github.com/zeromicro/go-zero/core/stores/redis"

	"lockmark"
)

var store *redis.Redis

func connect(setup *lockmark.Setup) error {
	delete(setup.Features, "server-side wait")
	store = redis.New(setup.Hosts[0], redis.WithPass(setup.Password))
	if !store.Ping() {
		return errors.New("no reply to PING")
	}
	return nil
}

func acquire(_ context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	lock := redis.NewRedisLock(store, call.Name)
	lock.SetExpire(int(math.Ceil(call.Lease.Seconds())))
	if acquired, err := lock.Acquire(); !acquired {
		return nil, err
	}
	return lock, nil
}

func renew(_ context.Context, lock lockmark.Handle, _ *lockmark.Call) (bool, error) {
	return lock.(*redis.RedisLock).Acquire()
}

func release(_ context.Context, lock lockmark.Handle, _ *lockmark.Call) (bool, error) {
	return lock.(*redis.RedisLock).Release()
}

func main() {
	lockmark.Run(lockmark.Adapter{
		Connect: connect, Acquire: acquire, Renew: renew, Release: release,
	})
}
