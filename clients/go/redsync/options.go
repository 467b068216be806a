package main

import (
	"fmt"
	"strconv"
	"time"

	"github.com/go-redsync/redsync/v4"

	"lockmark"
)

// mutexOptions converts the job's options, whose values lockmark has checked. Older versions of
// redsync lack two of them. Each of those is added by a file that builders/go.sh can leave out.
var mutexOptions = map[string]func(value string) redsync.Option{
	"retry_delay": func(value string) redsync.Option {
		delay, _ := time.ParseDuration(value)
		return redsync.WithRetryDelay(delay)
	},
	"drift_factor": func(value string) redsync.Option {
		return redsync.WithDriftFactor(factor(value))
	},
	"timeout_factor": nil,
	"fail_fast":      nil,
}

func factor(value string) float64 {
	number, _ := strconv.ParseFloat(value, 64)
	return number
}

func numberOr(value string, preset int) int {
	if number, err := strconv.Atoi(value); err == nil {
		return number
	}
	return preset
}

func chosenOptions(setup *lockmark.Setup) (chosen []redsync.Option, err error) {
	for name, convert := range mutexOptions {
		value := setup.Options[name]
		if value == "" {
			continue
		}
		if convert == nil {
			return nil, fmt.Errorf("options.%s: this version of redsync has no such option; "+
				"remove it, or use redsync@4.12.1", name)
		}
		chosen = append(chosen, convert(value))
	}
	return chosen, nil
}
