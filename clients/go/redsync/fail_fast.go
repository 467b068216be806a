package main

import "github.com/go-redsync/redsync/v4"

func init() {
	mutexOptions["fail_fast"] = func(value string) redsync.Option {
		return redsync.WithFailFast(value == "true")
	}
}
