package history

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// topicPartition is a partition.
type topicPartition struct {
	topic     string
	partition int32
}

func (r Record) topicPartition() topicPartition { return topicPartition{r.Topic, r.Partition} }

const never = time.Duration(math.MaxInt64)

// response is what a consumer got of one partition at once.
type response struct {
	when Span
	last int64 // the highest offset
}

// checkOrder checks whether records were delivered from the lowest one on that was there to be had.
func (c *checker) checkOrder() {
	responses := c.responses()
	for _, l := range c.timelines {
		if l.written != nil {
			c.checkWaiting(l, responses[l.written.topicPartition()], l.written.Record, l.written.When)
		}
		for _, a := range l.acknowledgements {
			if a.Type == Release && a.Outcome == Done {
				c.checkWaiting(l, responses[a.topicPartition()], a.Record, a.When)
			}
		}
	}
}

// responses returns those of each partition, by when they were asked for. Within each, offsets have to
// ascend.
func (c *checker) responses() map[topicPartition][]response {
	all := map[topicPartition][]response{}
	for i, h := range c.Deliveries {
		list := all[h.topicPartition()]
		if i > 0 {
			before := c.Deliveries[i-1]
			if before.topicPartition() == h.topicPartition() && before.Consumer == h.Consumer &&
				before.When == h.When {
				if before.Offset >= h.Offset {
					c.report(Overtaken, "%v came after %d in one answer to %s", h.Record, before.Offset, h.Consumer)
				}
				list[len(list)-1].last = max(list[len(list)-1].last, h.Offset)
				continue
			}
		}
		all[h.topicPartition()] = append(list, response{h.When, h.Offset})
	}
	for _, list := range all {
		slices.SortFunc(list, func(a, b response) int { return cmp.Compare(a.when.From, b.when.From) })
	}
	return all
}

// checkWaiting checks whether an answer that was asked for after a record was there, and came before anybody
// can have been given it, went past it. Where an answer may have been lost, the record may have been in
// that.
func (c *checker) checkWaiting(l *timeline, responses []response, record Record, freed Span) {
	next := never
	for _, h := range l.deliveries {
		if !h.When.before(freed) {
			next = min(next, h.When.From)
		}
	}
	if next == never {
		return // it was out of attempts, or is lost
	}
	from, _ := slices.BinarySearchFunc(responses, freed.To, func(a response, since time.Duration) int {
		return cmp.Or(cmp.Compare(a.when.From, since), -1) // the first one later than since
	})
	for _, a := range responses[from:] {
		if a.when.From >= next {
			return
		}
		if a.last > record.Offset && a.when.To < next && !c.disturbed(Span{freed.To, a.when.To}, false) {
			c.report(Overtaken, "%v was there at %v, and %d was delivered by %v", record, freed.To, a.last, a.when.To)
			return
		}
	}
}
