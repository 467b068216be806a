package lockmark

import (
	"encoding/json"
	"strconv"
	"sync"
)

type eventType int

const (
	eventStart eventType = iota
	eventGranted
	eventFailed
	eventGaveUp
	eventReleasing
	eventReleased
	eventSkipped
)

type event struct {
	kind    eventType
	client  int
	at      int64
	value   int64
	failure *result // replaces the value
}

// eventLog collects the events of all clients until the next reply.
type eventLog struct {
	epoch int64

	mutex  sync.Mutex
	events []event

	// Only the goroutine that reads requests uses these buffers.
	spare []event
	line  []byte
}

func (l *eventLog) add(e event) {
	l.mutex.Lock()
	l.events = append(l.events, e)
	l.mutex.Unlock()
}

func (l *eventLog) reply(id uint64) {
	// The exclusion check needs the clock to be read before the events are taken.
	until := now()
	l.mutex.Lock()
	events := l.events
	l.events = l.spare[:0]
	l.mutex.Unlock()

	line := strconv.AppendUint(append(l.line[:0], `{"id":`...), id, 10)
	line = strconv.AppendInt(append(line, `,"until":`...), until-l.epoch, 10)
	line = append(line, `,"events":[`...)
	for i, e := range events {
		if i > 0 {
			line = append(line, ',')
		}
		line = append(line, '0'+byte(e.kind), ',')
		line = append(strconv.AppendInt(line, int64(e.client), 10), ',')
		line = append(strconv.AppendInt(line, e.at-l.epoch, 10), ',')
		if e.failure == nil {
			line = strconv.AppendInt(line, e.value, 10)
		} else {
			line = appendFailure(line, e.failure)
		}
	}
	l.spare, l.line = events, append(line, "]}\n"...)
	sendLine(l.line)
}

func appendFailure(line []byte, failure *result) []byte {
	// A polling lock can be refused many times in each cycle.
	if failure.Why == "busy" {
		return append(line, `{"outcome":"refused","why":"busy"}`...)
	}
	text, _ := json.Marshal(failure)
	return append(line, text...)
}
