package queuemodel

import (
	"fmt"
	"time"
)

// Fate is what happened to one job. Times are Unix milliseconds, and 0 stands for never.
type Fate struct {
	Name, Key string
	Due       int64
	Acked     int64 // when its producer learnt that it is stored

	IsStored  bool
	Partition int32
	Offset    int64
	Appended  int64

	Deliveries []Delivery
	DeadAt     int64 // the time of its first dead letter
}

// Delivery is one arrival of a job at a worker.
type Delivery struct {
	Count int32
	At    int64
	// Worker names the client, or is empty. An acknowledgement names no delivery. So if a client has lost its
	// lock and has already prefetched the job again, its release ends that later delivery, which it has yet to
	// hand out. The backoff is therefore checked only if the job goes to another client.
	Worker string
	// Accepted is when a worker sent an Accept, whatever became of it. Released is when it sent a Release
	// that the broker has confirmed.
	Accepted, Released int64
}

// finishable returns the earliest time at which the broker can have finished the job.
func (f *Fate) finishable() (at int64) {
	at = f.DeadAt
	for _, d := range f.Deliveries {
		if d.Accepted != 0 && (at == 0 || d.Accepted < at) {
			at = d.Accepted
		}
	}
	return at
}

// precedes reports whether the rules put f before a job of the same key. A scheduled job can overtake one
// that was stamped before its due time, if the commit of that one has taken longer.
func (f *Fate) precedes(other *Fate) bool {
	if f.Offset < other.Offset {
		return f.Due <= f.Appended || f.Due <= max(other.Due, other.Appended)
	}
	return max(f.Due, f.Appended) < other.Due && f.Acked != 0 && f.Acked < other.Due
}

// Check returns a sentence for each broken rule. backoff is the wait before the second delivery of a job.
func Check(fates []*Fate, isOrdered bool, backoff time.Duration) (broken []string) {
	report := func(format string, values ...any) { broken = append(broken, fmt.Sprintf(format, values...)) }
	for _, f := range fates {
		if (f.IsStored || f.Acked != 0) && f.finishable() == 0 {
			report("lost: %+v", *f)
		}
		for _, d := range f.Deliveries {
			if d.At < f.Due {
				report("early: %+v", *f)
			}
			for _, before := range f.Deliveries {
				wait := backoff.Milliseconds() << (before.Count - 1)
				isNext := d.Count == before.Count+1 && (d.Worker == "" || d.Worker != before.Worker)
				if before.Released != 0 && isNext && d.At < before.Released+wait {
					report("no backoff: %+v", *f)
				}
			}
		}
		if !isOrdered || f.Key == "" || len(f.Deliveries) == 0 {
			continue
		}
		for _, first := range fates {
			isRelated := first != f && first.IsStored && first.Key == f.Key && first.Partition == f.Partition
			if isRelated && first.precedes(f) && first.finishable() > f.Deliveries[0].At {
				report("out of order: %+v came before the end of %+v", *f, *first)
			}
		}
	}
	return broken
}
