package lockmark

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
)

// cycle is one planned acquire, hold and release. Times are nanoseconds.
type cycle struct {
	number int64
	client int
	start  int64 // the due time in an open plan, and otherwise the think time
	key    string
	hold   int64
	waitMs int64
	shared bool
}

// cycleList has its own decoder, because encoding/json needs microseconds for each cycle.
type cycleList []cycle

// parseRequest keeps a batch away from encoding/json, which would scan it twice. lockmark writes
// the cycles last, and never writes invalid JSON.
func parseRequest(line []byte) (*request, error) {
	r := &request{}
	field := []byte(`,"cycles":[`)
	at := bytes.Index(line, field)
	if at < 0 || !bytes.HasSuffix(line, []byte("]}\n")) {
		return r, json.Unmarshal(line, r)
	}
	if err := r.Cycles.UnmarshalJSON(line[at+len(field) : len(line)-2]); err != nil {
		return r, err
	}
	return r, json.Unmarshal(append(line[:at], '}'), r)
}

// UnmarshalJSON checks only what it needs to stay within the text.
func (l *cycleList) UnmarshalJSON(text []byte) error {
	*l = make(cycleList, 0, bytes.Count(text, []byte("]")))
	v := values{rest: text}
	for v.skipPunctuation(); len(v.rest) > 0; v.skipPunctuation() {
		*l = append(*l, cycle{
			number: v.integer(), client: int(v.integer()), start: v.integer(), key: v.text(),
			hold: v.integer(), waitMs: v.integer(), shared: string(v.word()) == "true",
		})
		if v.invalid {
			return errors.New("a cycle does not have the seven values of protocol version 3")
		}
	}
	return nil
}

// values reads the values of nested JSON lists in order.
type values struct {
	rest    []byte
	invalid bool
}

func isPunctuation(b byte) bool { return b == ',' || b == '[' || b == ']' || b <= ' ' }

func (v *values) skipPunctuation() {
	n := 0
	for n < len(v.rest) && isPunctuation(v.rest[n]) {
		n++
	}
	v.rest = v.rest[n:]
}

func (v *values) word() []byte {
	v.skipPunctuation()
	n := 0
	for n < len(v.rest) && !isPunctuation(v.rest[n]) {
		n++
	}
	word := v.rest[:n]
	v.rest = v.rest[n:]
	v.invalid = v.invalid || n == 0
	return word
}

func (v *values) integer() int64 {
	number, err := strconv.ParseInt(string(v.word()), 10, 64)
	v.invalid = v.invalid || err != nil
	return number
}

func (v *values) text() string {
	if v.skipPunctuation(); v.invalid || len(v.rest) == 0 || v.rest[0] != '"' {
		v.invalid = true
		return ""
	}
	end, hasEscape := 1, false
	for ; end < len(v.rest) && v.rest[end] != '"'; end++ {
		if v.rest[end] == '\\' {
			end, hasEscape = end+1, true
		}
	}
	if end >= len(v.rest) {
		v.invalid = true
		return ""
	}
	quoted := v.rest[:end+1]
	v.rest = v.rest[end+1:]
	if !hasEscape {
		return string(quoted[1:end])
	}
	var text string
	v.invalid = json.Unmarshal(quoted, &text) != nil
	return text
}
