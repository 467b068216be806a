package lockmark

import (
	"syscall"
	"unsafe"
)

const clockMonotonic = 1

// The runtime reads CLOCK_MONOTONIC without a system call, but package time hides the value. Go
// keeps this name available to other packages: see go.dev/issue/67401.
//
//go:linkname runtimeClock runtime.nanotime
func runtimeClock() int64

var runtimeClockIsMonotonic = func() bool {
	before := runtimeClock()
	reference := systemClock()
	return before <= reference && reference <= runtimeClock()
}()

func systemClock() int64 {
	var t syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&t)), 0)
	return t.Nano()
}

// now reads CLOCK_MONOTONIC. It applies no offset, because any error in one could make the holds of
// two processes appear to overlap.
func now() int64 {
	if runtimeClockIsMonotonic {
		return runtimeClock()
	}
	return systemClock()
}
