// etcd's concurrency.Mutex. Each client has a session, because the session identifies the owner.
package main

import (
	"context"
	"errors"
	"math"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"lockmark"
)

var (
	client   *clientv3.Client
	ttl      concurrency.SessionOption
	sessions []*concurrency.Session
)

func connect(setup *lockmark.Setup) (err error) {
	setup.Features["fair"], setup.Features["cancel"] = true, true
	ttl = concurrency.WithTTL(int(math.Ceil(setup.SessionTimeout.Seconds())))
	client, err = clientv3.New(clientv3.Config{Endpoints: setup.Hosts, Username: setup.User,
		Password: setup.Password, DialTimeout: setup.ConnectTimeout})
	sessions = make([]*concurrency.Session, setup.Clients)
	for i := 0; i < len(sessions) && err == nil; i++ {
		sessions[i], err = concurrency.NewSession(client, ttl)
	}
	return err
}

func acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	select {
	case <-sessions[call.Client].Done():
		session, err := concurrency.NewSession(client, ttl)
		if err != nil {
			return nil, err
		}
		sessions[call.Client] = session
	default:
	}
	ctx, cancel := context.WithTimeout(ctx, call.Wait)
	defer cancel()
	mutex := concurrency.NewMutex(sessions[call.Client], call.Name)
	err := mutex.Lock(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, nil
	}
	return mutex, err
}

func release(ctx context.Context, mutex lockmark.Handle, call *lockmark.Call) (bool, error) {
	return call.Unconfirmed(mutex.(*concurrency.Mutex).Unlock(ctx))
}

func main() {
	lockmark.Run(lockmark.Adapter{Connect: connect, Acquire: acquire, Release: release})
}
