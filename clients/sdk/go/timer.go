package lockmark

import (
	"container/heap"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"
)

const never = math.MaxInt64

// alarm wakes one goroutine, which must check why it woke.
type alarm struct {
	rung  chan struct{}
	at    int64
	index int // in the timer's heap, or -1
}

func newAlarm() *alarm { return &alarm{rung: make(chan struct{}, 1), index: -1} }

func (a *alarm) wait() { <-a.rung }

func (a *alarm) ring() {
	select {
	case a.rung <- struct{}{}:
	default:
	}
}

type alarmHeap []*alarm

func (h alarmHeap) Len() int           { return len(h) }
func (h alarmHeap) Less(i, j int) bool { return h[i].at < h[j].at }

func (h alarmHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *alarmHeap) Push(item interface{}) {
	a := item.(*alarm)
	a.index = len(*h)
	*h = append(*h, a)
}

func (h *alarmHeap) Pop() interface{} {
	a := (*h)[len(*h)-1]
	a.index = -1
	*h = (*h)[:len(*h)-1]
	return a
}

// timer rings the alarms of all clients with one timerfd. Go's own timers are up to 1 ms late in an
// idle process, because the network poller waits for whole milliseconds.
type timer struct {
	expiry int64 // atomic, and first for its alignment: the time that the timerfd is set to
	fd     uintptr

	mutex  sync.Mutex
	alarms alarmHeap
}

func startTimer() (*timer, error) {
	const flags = syscall.O_NONBLOCK | syscall.O_CLOEXEC
	fd, _, errno := syscall.RawSyscall(syscall.SYS_TIMERFD_CREATE, clockMonotonic, flags, 0)
	if errno != 0 {
		return nil, os.NewSyscallError("timerfd_create", errno)
	}
	t := &timer{expiry: never, fd: fd}
	go func() {
		file, count := os.NewFile(fd, "timer"), make([]byte, 8)
		for {
			if _, err := file.Read(count); err != nil {
				abort("the timer failed: " + err.Error())
				return
			}
			t.ringDue(now())
		}
	}()
	return t, nil
}

// set replaces the time at which the alarm rings.
func (t *timer) set(a *alarm, at int64) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if a.at = at; a.index < 0 {
		heap.Push(&t.alarms, a)
	} else {
		heap.Fix(&t.alarms, a.index)
	}
	if at < atomic.LoadInt64(&t.expiry) {
		t.arm(at)
	}
}

// ringDue is cheap if nothing is due. Running clients call it too, because a busy process rarely
// polls the timerfd.
func (t *timer) ringDue(at int64) {
	if at < atomic.LoadInt64(&t.expiry) {
		return
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	for len(t.alarms) > 0 && t.alarms[0].at <= at {
		heap.Pop(&t.alarms).(*alarm).ring()
	}
	if len(t.alarms) > 0 {
		t.arm(t.alarms[0].at)
	} else {
		atomic.StoreInt64(&t.expiry, never)
	}
}

func (t *timer) arm(at int64) {
	const absoluteTime = 1
	atomic.StoreInt64(&t.expiry, at)
	setting := struct{ interval, value syscall.Timespec }{value: syscall.NsecToTimespec(at)}
	syscall.RawSyscall6(syscall.SYS_TIMERFD_SETTIME, t.fd, absoluteTime,
		uintptr(unsafe.Pointer(&setting)), 0, 0, 0)
}
