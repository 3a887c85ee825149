package queuemodel

import (
	"strings"
	"testing"
	"time"
)

func TestTheModelFindsEachBrokenRule(t *testing.T) {
	right := func() []*Fate {
		return []*Fate{
			{Key: "k", IsStored: true, Offset: 0, Appended: 10, Acked: 11, Due: 500, Deliveries: []Delivery{
				{Count: 1, At: 500, Accepted: 510},
			}},
			{Key: "k", IsStored: true, Offset: 1, Appended: 20, Acked: 21, Deliveries: []Delivery{
				{Count: 1, At: 30, Released: 40}, {Count: 2, At: 140, Accepted: 150},
			}},
			{Key: "k", IsStored: true, Offset: 2, Appended: 25, Acked: 26, DeadAt: 170, Deliveries: []Delivery{
				{Count: 1, At: 160},
			}},
		}
	}
	if broken := Check(right(), true, 100*time.Millisecond); broken != nil {
		t.Fatal(broken)
	}
	for _, test := range []struct {
		rule   string
		change func([]*Fate)
	}{
		{"lost", func(f []*Fate) { f[2].DeadAt = 0 }},
		{"early", func(f []*Fate) { f[0].Deliveries[0].At = 499 }},
		{"no backoff", func(f []*Fate) { f[1].Deliveries[1].At = 139 }},
		{"out of order", func(f []*Fate) { f[2].Deliveries[0].At = 149 }},
		{"out of order", func(f []*Fate) { f[2].DeadAt = 501 }},
	} {
		fates := right()
		test.change(fates)
		broken := Check(fates, true, 100*time.Millisecond)
		if len(broken) != 1 || !strings.HasPrefix(broken[0], test.rule) {
			t.Errorf("got %q, want %s", broken, test.rule)
		}
	}
}
