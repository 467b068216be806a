// redsync undoes a failed attempt with the caller's context. If that context has ended, the
// cleanup is never sent and the key stays.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"

	"confirm/relay"
)

func lock(client *redis.Client, name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	locks := redsync.New(goredis.NewPool(client))
	return locks.NewMutex(name, redsync.WithExpiry(time.Minute)).LockContext(ctx)
}

func main() {
	faults := relay.Start(os.Args[1])
	direct := redis.NewClient(&redis.Options{Addr: os.Args[1]})
	name := "confirm-" + rand.Text()
	faults.Arm("delay=6", name) // go-redis's default read timeout is 5 s
	err := lock(redis.NewClient(&redis.Options{Addr: faults.Address}), name)
	faults.AwaitInjection()
	fmt.Println("LockContext returned:", err)
	time.Sleep(2 * time.Second)
	other := lock(direct, name)
	fmt.Println("another client's LockContext returned:", other)
	fmt.Println("the key expires in", direct.PTTL(context.Background(), name).Val())
	if err == nil || other == nil {
		os.Exit(1)
	}
}
