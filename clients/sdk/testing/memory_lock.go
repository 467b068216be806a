// The lock of memory_lock.py in Go.
package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"lockmark"
)

// Guards the maps.
var mutex sync.Mutex

// The number of holds of each client, by key.
var holds = map[string]map[int]int64{}

var grants = map[string]*lockmark.Call{}
var tried = map[string]bool{}

func connect(setup *lockmark.Setup) error {
	if setup.Options["fail"] != "" {
		return errors.New("rejected " + setup.Password)
	}
	setup.Features["cancel"] = true
	setup.Features["server-side wait"] = setup.Options["polls"] == ""
	setup.Features[setup.Options["feature"]] = setup.Options["feature"] != ""
	setup.FixedLease, _ = time.ParseDuration(setup.Options["fixed_ms"] + "ms")
	setup.Version, setup.Label = fmt.Sprint("lease ", setup.Lease.Milliseconds()), "memory"
	return nil
}

func acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	fmt.Println("acquiring", call.Name)
	switch call.Key {
	case "waits":
		<-ctx.Done()
		return nil, ctx.Err()
	case "throws":
		return nil, errors.New("broken")
	case "doomed":
		call.Lost()
	}
	mutex.Lock()
	defer mutex.Unlock()
	if holds[call.Name] == nil {
		holds[call.Name] = map[int]int64{}
	}
	for client, count := range holds[call.Name] {
		if count > 0 && client != call.Client && !call.Shared {
			return nil, nil
		}
	}
	holds[call.Name][call.Client]++
	grants[call.Name] = call
	call.Token = holds[call.Name][call.Client]
	return call.Token, nil
}

func renew(_ context.Context, handle lockmark.Handle, call *lockmark.Call) (bool, error) {
	mutex.Lock()
	defer mutex.Unlock()
	call.Token = handle.(int64)
	return holds[call.Name][call.Client] > 0, nil
}

func release(ctx context.Context, handle lockmark.Handle, call *lockmark.Call) (bool, error) {
	mutex.Lock()
	isFirst := !tried[call.Key]
	tried[call.Key] = true
	mutex.Unlock()
	fmt.Println("releasing", call.Name, "with", handle)
	if isFirst && call.Key == "stalls" {
		<-ctx.Done()
	}
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	if isFirst && call.Key == "flaky" {
		return false, errors.New("broken")
	}
	mutex.Lock()
	defer mutex.Unlock()
	if holds[call.Name][call.Client] == 0 {
		return false, nil
	}
	holds[call.Name][call.Client]--
	if call.Key == "silent" {
		return call.Unconfirmed(nil)
	}
	return true, nil
}

func wipe(_ context.Context, names []string) error {
	mutex.Lock()
	defer mutex.Unlock()
	for _, name := range names {
		delete(holds, name)
		grants[name].Lost()
	}
	return nil
}

func main() {
	lockmark.Run(lockmark.Adapter{
		Connect: connect, Acquire: acquire, Renew: renew, Release: release, Wipe: wipe,
	})
}
