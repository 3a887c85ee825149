package queues

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// fate is what happened to one job. Times are Unix milliseconds, and 0 stands for never.
type fate struct {
	name, key string
	due       int64
	acked     int64 // when its producer learnt that it is stored

	isStored  bool
	partition int32
	offset    int64
	appended  int64

	deliveries []delivery
	deadAt     int64 // the time of its first dead letter
}

type delivery struct {
	count int32
	at    int64
	// accepted is when a worker sent an Accept, whatever became of it. released is when it sent a Release that
	// the broker has confirmed.
	accepted, released int64
}

// finishable returns the earliest time at which the broker can have finished the job.
func (f *fate) finishable() (at int64) {
	at = f.deadAt
	for _, d := range f.deliveries {
		if d.accepted != 0 && (at == 0 || d.accepted < at) {
			at = d.accepted
		}
	}
	return at
}

// precedes reports whether the rules put f before a job of the same key. A scheduled job can overtake one
// that was stamped before its due time, if the commit of that one has taken longer.
func (f *fate) precedes(other *fate) bool {
	if f.offset < other.offset {
		return f.due <= f.appended || f.due <= max(other.due, other.appended)
	}
	return max(f.due, f.appended) < other.due && f.acked != 0 && f.acked < other.due
}

// judge returns the broken rules.
func judge(fates []*fate, isOrdered bool, backoff time.Duration) (broken []string) {
	report := func(format string, values ...any) { broken = append(broken, fmt.Sprintf(format, values...)) }
	for _, f := range fates {
		if (f.isStored || f.acked != 0) && f.finishable() == 0 {
			report("lost: %+v", *f)
		}
		for _, d := range f.deliveries {
			if d.at < f.due {
				report("early: %+v", *f)
			}
			for _, before := range f.deliveries {
				wait := backoff.Milliseconds() << (before.count - 1)
				if before.released != 0 && d.count == before.count+1 && d.at < before.released+wait {
					report("no backoff: %+v", *f)
				}
			}
		}
		if !isOrdered || f.key == "" || len(f.deliveries) == 0 {
			continue
		}
		for _, first := range fates {
			isRelated := first != f && first.isStored && first.key == f.key && first.partition == f.partition
			if isRelated && first.precedes(f) && first.finishable() > f.deliveries[0].at {
				report("out of order: %+v came before the end of %+v", *f, *first)
			}
		}
	}
	return broken
}

func TestTheModelFindsEachBrokenRule(t *testing.T) {
	right := func() []*fate {
		return []*fate{
			{key: "k", isStored: true, offset: 0, appended: 10, acked: 11, due: 500, deliveries: []delivery{{count: 1, at: 500, accepted: 510}}},
			{key: "k", isStored: true, offset: 1, appended: 20, acked: 21, deliveries: []delivery{
				{count: 1, at: 30, released: 40}, {count: 2, at: 140, accepted: 150},
			}},
			{key: "k", isStored: true, offset: 2, appended: 25, acked: 26, deliveries: []delivery{{count: 1, at: 160}}, deadAt: 170},
		}
	}
	if broken := judge(right(), true, 100*time.Millisecond); broken != nil {
		t.Fatal(broken)
	}
	for _, test := range []struct {
		rule   string
		change func([]*fate)
	}{
		{"lost", func(f []*fate) { f[2].deadAt = 0 }},
		{"early", func(f []*fate) { f[0].deliveries[0].at = 499 }},
		{"no backoff", func(f []*fate) { f[1].deliveries[1].at = 139 }},
		{"out of order", func(f []*fate) { f[2].deliveries[0].at = 149 }},
		{"out of order", func(f []*fate) { f[2].deadAt = 501 }},
	} {
		fates := right()
		test.change(fates)
		if broken := judge(fates, true, 100*time.Millisecond); len(broken) != 1 || !strings.HasPrefix(broken[0], test.rule) {
			t.Errorf("got %q, want %s", broken, test.rule)
		}
	}
}
