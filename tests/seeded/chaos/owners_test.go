package chaos

import (
	"fmt"
	"sync"
	"time"
)

// owners checks partition ownership in consumer groups from the offset commits that the coordinators
// accepted.
type owners struct {
	ledger *ledger

	mu    sync.Mutex
	last  map[string]taken     // by group and partition
	ended map[string]time.Time // by group, partition and ownership: when somebody else was known to have the partition
	ways  map[string]int       // commits by the protocol of their members
}

// ownership is the time from when a partition is assigned to a member until it is taken back.
type ownership struct {
	member string
	number int
}

func (t ownership) String() string { return fmt.Sprintf("%s (%d)", t.member, t.number) }

// taken is an accepted offset commit.
type taken struct {
	by     ownership
	at     time.Time // when its answer was there
	offset int64
}

func newOwners(l *ledger) *owners {
	return &owners{ledger: l, last: map[string]taken{}, ended: map[string]time.Time{}, ways: map[string]int{}}
}

// took notes a commit that was sent then and has just been answered. Whoever commits after somebody else did, without
// having been given the partition anew, is a second owner. Of two commits that were under way at the same time
// nobody knows which was first.
func (o *owners) took(group string, partition int32, protocol string, by ownership, sent time.Time, offset int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	key, now := fmt.Sprintf("%s, partition %d", group, partition), time.Now()
	before, known := o.last[key]
	after := known && sent.After(before.at)
	if before.by != by && after {
		o.ended[key+before.by.String()] = now
	}
	if end, over := o.ended[key+by.String()]; over && sent.After(end) {
		o.ledger.violation("%s: %v commits though %v has had it since", key, by, before.by)
	}
	if after && offset < before.offset {
		o.ledger.violation("%s: %v commits %d after %v has committed %d", key, by, offset, before.by, before.offset)
	}
	o.last[key] = taken{by, now, offset}
	o.ways[protocol]++
}

// behind tells where a group has not read to the end, "" if it has.
func (o *owners) behind(group string, ends map[int32]int64) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	for partition, end := range ends {
		key := fmt.Sprintf("%s, partition %d", group, partition)
		if got := o.last[key]; got.offset < end {
			return fmt.Sprintf("%s: committed up to %d by %v, the end is %d", key, got.offset, got.by, end)
		}
	}
	return ""
}

// unused names a protocol with which no member has committed, "" if there is none.
func (o *owners) unused() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	for protocol := range protocols {
		if o.ways[protocol] == 0 {
			return fmt.Sprintf("no member with the protocol %s has committed", protocol)
		}
	}
	return ""
}
