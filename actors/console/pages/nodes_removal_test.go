package pages

import (
	"testing"
	"testing/synctest"
	"time"
)

// A node has one removal at a time, and one that was given up is not told for ever.
func TestARemovalTakesThePlaceOfTheOneBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r removals
		stopped := false
		first := r.begin(3, "2 replicas left", func() { stopped = true })
		second := r.begin(3, "1 replica left", func() {})
		r.giveUp(first, "its removal rests")
		if got := r.of(3); !stopped || got != "1 replica left" {
			t.Errorf("got %q, the first one stopped: %t", got, stopped)
		}
		r.giveUp(second, "its removal has stopped")
		if got := r.of(3); got != "its removal has stopped" {
			t.Errorf("got %q at once", got)
		}
		time.Sleep(removalShown + time.Second)
		if got := r.of(3); got != "" {
			t.Errorf("got %q later", got)
		}
	})
}
