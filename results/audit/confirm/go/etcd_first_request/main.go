// If the first request of etcd's Mutex.Lock takes effect but its reply does not arrive in time,
// Lock returns an error and leaves its key, which blocks the lock while the session lives.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"confirm/relay"
)

func newSession(address string) *concurrency.Session {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{address}})
	relay.Check(err)
	session, err := concurrency.NewSession(client, concurrency.WithTTL(5))
	relay.Check(err)
	return session
}

func lock(mutex *concurrency.Mutex, wait time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	return mutex.Lock(ctx)
}

func main() {
	faults := relay.Start(os.Args[1])
	direct, session := newSession(os.Args[1]), newSession(faults.Address)
	for _, trial := range []struct{ fault, ending string }{
		{"lose-reply", "error"}, {"delay=2", "deadline"}, {"delay=2", "cancel"},
	} {
		name := "confirm-" + rand.Text()
		faults.Arm(trial.fault, name)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		if trial.ending == "cancel" {
			time.AfterFunc(500*time.Millisecond, cancel)
		}
		mutex := concurrency.NewMutex(session, name)
		err := mutex.Lock(ctx)
		cancel()
		faults.AwaitInjection()
		fmt.Println("Lock returned:", err)
		fmt.Println("Unlock returned:", mutex.Unlock(context.Background()))
		other := lock(concurrency.NewMutex(direct, name), 8*time.Second) // longer than the TTL
		fmt.Println("another session's Lock returned:", other)
		if err == nil || other == nil {
			os.Exit(1)
		}
	}
}
