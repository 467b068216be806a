// A lock in memory that runs a callback, for go_cases.py. It behaves according to the key's name.
package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"lockmark"
)

type depthKey struct{}

var (
	locks sync.Map // a channel with room for one holder, by name
	ends  sync.Map // the context.CancelFunc of each hold, by name
)

func do(ctx context.Context, name string, work func(context.Context) error) error {
	depth, _ := ctx.Value(depthKey{}).(int64)
	if depth == 0 {
		lock, _ := locks.LoadOrStore(name, make(chan bool, 1))
		select {
		case lock.(chan bool) <- true:
			defer func() { <-lock.(chan bool) }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	ctx, cancel := context.WithCancel(context.WithValue(ctx, depthKey{}, depth+1))
	defer cancel()
	ends.Store(name, cancel)
	return work(ctx)
}

func with(ctx context.Context, scope *lockmark.Scope) error {
	fmt.Println("entering", scope.Name)
	switch scope.Key {
	case "taken":
		return nil
	case "library":
		_ = strings.Repeat("x", -1)
	case "bug":
		var missing *lockmark.Setup
		fmt.Println(missing.Prefix)
	case "late":
		ctx = scope.LimitWait(ctx)
		<-ctx.Done()
		return scope.Hold(context.Background())
	case "timeout":
		ctx, cancel := context.WithTimeout(ctx, scope.Wait)
		defer cancel()
		return scope.Hold(ctx)
	case "background":
		ends.Store(scope.Name, context.CancelFunc(func() { scope.Hold(ctx) }))
		return nil
	case "limited":
		ctx = scope.LimitWait(ctx)
	}
	err := do(ctx, scope.Name, func(held context.Context) error {
		scope.Token, scope.Handle = held.Value(depthKey{}).(int64), int64(7)
		result := make(chan error)
		go func() { result <- scope.Hold(held) }()
		return <-result
	})
	fmt.Println("leaving", scope.Name)
	switch scope.Key {
	case "flaky":
		return errors.New("broken")
	case "expired":
		return fmt.Errorf("wrapped: %w", lockmark.Refused("not_owner"))
	case "stalls":
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}

func renew(_ context.Context, handle lockmark.Handle, call *lockmark.Call) (bool, error) {
	call.Token = handle.(int64)
	call.Handle = call.Token + 1
	return true, nil
}

func wipe(_ context.Context, names []string) error {
	end, _ := ends.Load(names[0])
	end.(context.CancelFunc)()
	return nil
}

func connect(setup *lockmark.Setup) error {
	if setup.Options["panic"] != "" {
		panic(fmt.Sprintf("rejected %q", setup.Password))
	}
	setup.Features["cancel"] = true
	setup.Features["reentrant"] = setup.Options["reentrant"] != ""
	return nil
}

func main() {
	lockmark.Run(lockmark.Adapter{Connect: connect, With: with, Renew: renew, Wipe: wipe})
}
