//go:build !goredis8

package main

import (
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

const redisModule = "github.com/redis/go-redis/v9"

type (
	redisClient  = redis.Client
	redisOptions = redis.Options
)

var (
	newRedisClient = redis.NewClient
	newPool        = goredis.NewPool
)

// go-redis 9 ignores the deadline of a context by default.
func obeyDeadlines(options *redisOptions) { options.ContextTimeoutEnabled = true }
