package main

import "github.com/go-redsync/redsync/v4"

func init() {
	mutexOptions["timeout_factor"] = func(value string) redsync.Option {
		return redsync.WithTimeoutFactor(factor(value))
	}
}
