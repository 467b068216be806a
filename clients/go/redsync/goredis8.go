//go:build goredis8

// Older versions of redsync have no pool for go-redis 9.

package main

import (
	"github.com/go-redis/redis/v8"
	"github.com/go-redsync/redsync/v4/redis/goredis/v8"
)

const redisModule = "github.com/go-redis/redis/v8"

type (
	redisClient  = redis.Client
	redisOptions = redis.Options
)

var (
	newRedisClient = redis.NewClient
	newPool        = goredis.NewPool
)

// go-redis 8 always obeys the deadline of a context.
func obeyDeadlines(*redisOptions) {}
