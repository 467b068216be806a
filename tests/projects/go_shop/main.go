// The shop's command, which reserves an item under its lock.
package main

import (
	"context"
	"log"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/shop/internal/locks"
)

func main() {
	locker := locks.New(redis.NewClient(&redis.Options{Addr: "127.0.0.1:6379"}), time.Minute)
	if err := locker.Do(context.Background(), "stock", reserve); err != nil {
		log.Fatal(err)
	}
}

func reserve(context.Context) error {
	log.Print("reserved")
	return nil
}
