package login

import (
	"testing"
	"time"
)

func TestEachLoginGetsTheCurrentSessionLimit(t *testing.T) {
	accounts := newTown()
	accounts.add(t, "ann", "hush")
	var limit time.Duration
	authenticator := New(Options{
		Mechanisms: Known(), Find: accounts.find,
		Reauthenticate: func() time.Duration { return limit },
	})
	for _, limit = range []time.Duration{time.Hour, 0, time.Minute} {
		before := time.Now()
		_, who, err := begin(t, authenticator, Plain).Step(t.Context(), []byte("\x00ann\x00hush"))
		if err != nil {
			t.Fatal(err)
		}
		start := who.Until.Add(-limit)
		if who.Until.IsZero() != (limit == 0) || limit > 0 && (start.Before(before) || start.After(time.Now())) {
			t.Errorf("with the limit %v, a session from %v ends at %v", limit, before, who.Until)
		}
	}
}
