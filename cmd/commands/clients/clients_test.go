package clients

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// The rate of a connection is what it did between two looks, in whatever zone the node writes its times.
func TestRatesAreOfTheTimeBetween(t *testing.T) {
	sample := func(text string) (answer admin.Clients) {
		if err := json.Unmarshal([]byte(text), &answer); err != nil {
			t.Fatal(err)
		}
		return answer
	}
	before := sample(`{"clients":[{"address":"a:1","since":"2026-12-24T15:30:00.5+05:30","requests":1000}]}`)
	now := sample(`{"clients":[{"address":"a:1","since":"2026-12-24T15:30:00.5+05:30","requests":1010}]}`)
	if got := compare(before, now, 2*time.Second)[0].RequestRate; got != 5 {
		t.Errorf("got %g requests a second, want 5", got)
	}
}
