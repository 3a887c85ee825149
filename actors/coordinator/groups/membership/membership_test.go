package membership

import (
	"testing"
	"time"
)

func TestDeadlinesOfNobodyAreNone(t *testing.T) {
	at := time.Unix(1000, 0)
	if First(time.Time{}, at.Add(2), at, time.Time{}) != at || !First(time.Time{}).IsZero() {
		t.Error("the first deadline is not found beside those that are none")
	}
	if Passed(at, time.Time{}, at.Add(1)) || !Passed(at, time.Time{}, at) || Passed(at) {
		t.Error("a deadline has passed from its own time on, and never without one")
	}
	var d Deadlines
	d.SetDeadline(at.Add(2))
	d.SetDeadline(at)
	d.SetDeadline(at.Add(1))
	if first := d.NextNewDeadline(); first != at || !d.NextNewDeadline().IsZero() {
		t.Errorf("got %s, want the first deadline, once", first)
	}
}

func TestUnknownStatesAreRefused(t *testing.T) {
	for number := int8(-1); number <= 3; number++ {
		state, err := ReadState(number)
		if known := number >= 0 && number < 3; known != (err == nil) || known && int8(state) != number {
			t.Errorf("%d: got %d, %v", number, state, err)
		}
	}
}
