package history

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Kind is which rule was broken; the package comment has them.
type Kind string

// The kinds of anomalies.
const (
	Lost       Kind = "lost"
	Shared     Kind = "shared"
	Miscounted Kind = "miscounted"
	Returned   Kind = "returned"
	Overtaken  Kind = "overtaken"
)

// Anomaly is something that must not be.
type Anomaly struct {
	Kind Kind
	Text string
}

// String formats an anomaly for people.
func (a Anomaly) String() string { return string(a.Kind) + ": " + a.Text }

// timeline is all that is known of one record.
type timeline struct {
	written          *Written // nil: its producer had no answer
	deliveries       []Delivery
	acknowledgements []Acknowledgement
	deadLettered     bool
}

type checker struct {
	*History
	timelines map[Record]*timeline
	found     []Anomaly
}

// Check returns all anomalies of a history that went on until the group had nothing left to do.
func Check(h *History) []Anomaly {
	c := &checker{History: h, timelines: map[Record]*timeline{}}
	for i := range h.Written {
		c.timeline(h.Written[i].Record).written = &h.Written[i]
	}
	for _, one := range h.Deliveries {
		l := c.timeline(one.Record)
		l.deliveries = append(l.deliveries, one)
	}
	for _, one := range h.Acknowledgements {
		l := c.timeline(one.Record)
		l.acknowledgements = append(l.acknowledgements, one)
	}
	for _, record := range h.DeadLettered {
		c.timeline(record).deadLettered = true
	}
	for record, l := range c.timelines {
		c.checkEnd(record, l)
		c.checkPairs(l)
		c.checkFinal(l)
	}
	c.checkOrder()
	slices.SortFunc(c.found, func(a, b Anomaly) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Text, b.Text))
	})
	return c.found
}

func (c *checker) timeline(record Record) *timeline {
	if c.timelines[record] == nil {
		c.timelines[record] = &timeline{}
	}
	return c.timelines[record]
}

func (c *checker) report(kind Kind, format string, args ...any) {
	c.found = append(c.found, Anomaly{kind, fmt.Sprintf(format, args...)})
}

// disturbed reports whether there may have been a fault in a span: any, or only a change of leaders.
func (c *checker) disturbed(in Span, leadersOnly bool) bool {
	return slices.ContainsFunc(c.Faults, func(f Fault) bool {
		return (f.Consumer == "" || !leadersOnly) && !f.When.before(in) && !in.before(f.When)
	})
}

// checkEnd checks whether a record was delivered until somebody finished it or it was out of attempts.
func (c *checker) checkEnd(record Record, l *timeline) {
	exhausted := l.deadLettered ||
		slices.ContainsFunc(l.deliveries, func(h Delivery) bool { return h.Count >= c.Limit })
	switch {
	case exhausted || slices.ContainsFunc(l.acknowledgements, mayFinish):
	case len(l.deliveries) > 0:
		c.report(Lost, "%v was delivered, last to %s, and neither finished nor out of attempts",
			record, l.deliveries[len(l.deliveries)-1].Consumer)
	case l.written != nil:
		c.report(Lost, "%v was never delivered", record)
	}
}

func mayFinish(a Acknowledgement) bool { return a.Type.final() && a.Outcome != Refused }

// checkPairs looks at each two deliveries of a record.
func (c *checker) checkPairs(l *timeline) {
	for i, a := range l.deliveries {
		if a.Count < 1 || a.Count > c.Limit {
			c.report(Miscounted, "%v went to %s with count %d of %d", a.Record, a.Consumer, a.Count, c.Limit)
		}
		for _, b := range l.deliveries[i+1:] {
			c.checkCounts(a, b)
			c.checkCounts(b, a)
			c.checkLocks(l, a, b)
		}
	}
}

// checkCounts checks whether the count has grown from a to b, if b came later. Where the end of a delivery
// was not noted, since its leader is gone, the next one may have the same count.
func (c *checker) checkCounts(a, b Delivery) {
	if !a.When.before(b.When) || b.Count > a.Count {
		return
	}
	if b.Count < a.Count || !c.disturbed(Span{a.When.From, b.When.To}, true) {
		c.report(Miscounted, "%v went to %s with count %d, and later to %s with %d",
			a.Record, a.Consumer, a.Count, b.Consumer, b.Count)
	}
}

// checkLocks checks whether one of two deliveries can have ended before the other began.
func (c *checker) checkLocks(l *timeline, a, b Delivery) {
	aFirst := a.Count <= b.Count && c.freed(l, a) <= b.When.To
	bFirst := b.Count <= a.Count && c.freed(l, b) <= a.When.To
	if a.Consumer != b.Consumer && !aFirst && !bFirst {
		c.report(Shared, "%v went to %s by %v and to %s by %v",
			a.Record, a.Consumer, a.When.To, b.Consumer, b.When.To)
	}
}

// freed returns the earliest time at which others can have had a record again that was delivered.
func (c *checker) freed(l *timeline, held Delivery) time.Duration {
	end := held.When.From + c.Lock
	for _, a := range l.acknowledgements {
		if a.Consumer != held.Consumer || a.When.From < held.When.To || a.When.From > end || a.Outcome == Refused {
			continue
		}
		switch {
		case a.Type != Renew:
			end = min(end, a.When.From)
		case a.Outcome == Done:
			end = max(end, a.When.From+c.Lock)
		}
	}
	for _, f := range c.Faults {
		if (f.Consumer == "" || f.Consumer == held.Consumer) && f.When.To >= held.When.From {
			end = min(end, max(f.When.From, held.When.From))
		}
	}
	return end
}

// checkFinal checks whether a record came back after its end.
func (c *checker) checkFinal(l *timeline) {
	for _, a := range l.acknowledgements {
		if !a.Type.final() || a.Outcome != Done {
			continue
		}
		count := c.finished(l, a)
		for _, h := range l.deliveries {
			if a.When.before(h.When) || count > 0 && h.Count > count {
				c.report(Returned, "%v was finished by %s by %v and went to %s by %v",
					a.Record, a.Consumer, a.When.To, h.Consumer, h.When.To)
			}
		}
	}
}

// finished returns the count of the delivery that an acknowledgement has ended: whatever has a higher one
// came later. It is the last one that the consumer had asked for until then. The count is 0 if the lock may
// have been over: brokers take such an acknowledgement too, without effect, once somebody else has finished
// the record.
func (c *checker) finished(l *timeline, a Acknowledgement) (count int16) {
	for _, h := range l.deliveries {
		if h.Consumer != a.Consumer || h.When.From > a.When.To {
			continue
		}
		if a.When.To >= h.When.From+c.Lock || c.disturbed(Span{h.When.From, a.When.To}, false) {
			return 0
		}
		count = max(count, h.Count)
	}
	return count
}
