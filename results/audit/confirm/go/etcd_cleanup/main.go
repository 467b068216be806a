// After a timeout, etcd's Mutex.Lock deletes its key once and ignores the result. If the deletion
// fails, the key blocks the lock while the session lives.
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
	name := "confirm-" + rand.Text()
	holder := concurrency.NewMutex(direct, name)
	relay.Check(lock(holder, time.Second))

	result := make(chan error)
	go func() { result <- lock(concurrency.NewMutex(session, name), 2*time.Second) }()
	time.Sleep(time.Second)
	faults.Arm("reset", name) // the waiter's next request with this name is the deletion
	err := <-result
	faults.AwaitInjection()
	fmt.Println("the waiter's Lock returned:", err)

	relay.Check(holder.Unlock(context.Background()))
	other := lock(concurrency.NewMutex(direct, name), 8*time.Second) // longer than the TTL
	fmt.Println("after the holder's Unlock, another session's Lock returned:", other)
	if err == nil || other == nil {
		os.Exit(1)
	}
}
