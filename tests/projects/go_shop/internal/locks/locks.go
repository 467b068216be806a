// Package locks is the shop's lease lock on Redis.
package locks

import (
	"context"
	"errors"
	"math/rand"
	"time"

	"github.com/redis/go-redis/v9"
)

const unlock = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end " +
	"return redis.call('DEL', KEYS[1])"

var (
	ErrBusy    = errors.New("the lock is taken")
	ErrNotHeld = errors.New("the lock is not held")
)

type Locker struct {
	client *redis.Client
	lease  time.Duration
}

type Lock struct {
	client *redis.Client
	name   string
	owner  uint64
}

func New(client *redis.Client, lease time.Duration) *Locker { return &Locker{client, lease} }

// Lock waits until the context ends, and then returns ErrBusy.
func (l *Locker) Lock(ctx context.Context, name string) (*Lock, error) {
	lock := &Lock{l.client, name, rand.Uint64()}
	for {
		acquired, err := l.client.SetNX(context.Background(), name, lock.owner, l.lease).Result()
		if err != nil {
			return nil, err
		}
		if acquired {
			return lock, nil
		}
		select {
		case <-ctx.Done():
			return nil, ErrBusy
		case <-time.After(5 * time.Millisecond):
		}
	}
}

func (l *Lock) Unlock(ctx context.Context) error {
	released, err := l.client.Eval(ctx, unlock, []string{l.name}, l.owner).Bool()
	if err == nil && !released {
		return ErrNotHeld
	}
	return err
}

// Do calls work with the lock held.
func (l *Locker) Do(ctx context.Context, name string, work func(context.Context) error) error {
	lock, err := l.Lock(ctx, name)
	if err != nil {
		return err
	}
	return errors.Join(work(ctx), lock.Unlock(context.Background()))
}
