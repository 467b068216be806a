// The calls of clients/go/redsync in a plain loop, for comparison with lockmark's measurement.
//
// Usage: redsync_loop HOST PORT THREADS WARMUP_SECONDS SECONDS
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"net"
	"os"
	"sort"
	"strconv"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

const (
	lease = 30 * time.Second
	wait  = time.Second
)

func acquire(locks *redsync.Redsync, name string) *redsync.Mutex {
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	mutex := locks.NewMutex(name, redsync.WithExpiry(lease), redsync.WithTries(math.MaxInt32))
	if err := mutex.LockContext(ctx); err != nil {
		log.Fatalf("cannot acquire %s: %v", name, err)
	}
	_ = mutex.Until()
	return mutex
}

// loop returns the acquire latency of each cycle that began between from and until.
func loop(locks *redsync.Redsync, name string, from, until time.Time) (latencies []time.Duration) {
	for began := time.Now(); began.Before(until); began = time.Now() {
		mutex := acquire(locks, name)
		if latency := time.Since(began); !began.Before(from) {
			latencies = append(latencies, latency)
		}
		if released, err := mutex.UnlockContext(context.Background()); !released {
			log.Fatalf("cannot release %s: %v", name, err)
		}
	}
	return latencies
}

func number(text string) float64 {
	value, err := strconv.ParseFloat(text, 64)
	if err != nil || value < 0 {
		log.Fatalf("expected a number, but got %q", text)
	}
	return value
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 6 {
		log.Fatal("usage: redsync_loop HOST PORT THREADS WARMUP_SECONDS SECONDS")
	}
	threads, warmup, seconds := int(number(os.Args[3])), number(os.Args[4]), number(os.Args[5])
	options := &redis.Options{Addr: net.JoinHostPort(os.Args[1], os.Args[2]), PoolSize: threads + 1}
	client := redis.NewClient(options)
	if err := client.Ping(context.Background()).Err(); err != nil {
		log.Fatal(err)
	}
	locks := redsync.New(goredis.NewPool(client))
	from := time.Now().Add(time.Duration(warmup * float64(time.Second)))
	until := from.Add(time.Duration(seconds * float64(time.Second)))
	results := make(chan []time.Duration)
	for n := 0; n < threads; n++ {
		name := fmt.Sprintf("plain-loop:%d:%d", os.Getpid(), n)
		go func() { results <- loop(locks, name, from, until) }()
	}
	var latencies []time.Duration
	for n := 0; n < threads; n++ {
		latencies = append(latencies, <-results...)
	}
	if len(latencies) == 0 {
		log.Fatal("no cycle was measured; raise THREADS or SECONDS")
	}
	sort.Slice(latencies, func(i, j int) bool { return latencies[i] < latencies[j] })
	fmt.Printf("{\"cycles_per_s\": %.1f, \"p50_ns\": %d}\n",
		float64(len(latencies))/seconds, latencies[len(latencies)/2].Nanoseconds())
}
