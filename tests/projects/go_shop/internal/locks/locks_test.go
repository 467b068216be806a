package locks

import (
	"testing"
	"time"
)

func TestNewKeepsTheLease(t *testing.T) {
	if lease := New(nil, time.Second).lease; lease != time.Second {
		t.Fatal(lease)
	}
}
