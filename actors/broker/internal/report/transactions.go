package report

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol"
)

// abortGrace is how long a coordinator may take to abort a transaction after its timeout.
const abortGrace = time.Minute

// openTransactions measures for how long transactions are open in the replicas of this node. The partitions
// are watched, and not the coordinators, because no coordinator knows a hanging transaction. The node's clock
// is used, because producers choose the timestamps of their records. Followers are watched too, so that an
// age outlasts a change of leader. It does not outlast a restart.
type openTransactions struct {
	maxTimeout time.Duration // the longest timeout that a producer may ask for

	mu      sync.Mutex
	since   map[transactionStart]time.Time // when each was first seen
	oldest  time.Duration                  // in the partitions that this node leads
	overdue []string                       // the led partitions whose transaction has outlasted maxTimeout
}

// transactionStart identifies a transaction in one partition.
type transactionStart struct {
	topic     image.TopicID
	partition int32
	offset    protocol.Offset
}

// observe looks at the replicas. It is called every round.
func (o *openTransactions) observe(table *partition.Table, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	before := o.since
	o.since, o.oldest, o.overdue = make(map[transactionStart]time.Time, len(before)), 0, nil
	table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil {
				continue
			}
			view, age := replica.View(), time.Duration(0)
			if view == nil {
				continue
			}
			view.EachOpen(func(_ int64, first protocol.Offset) {
				start := transactionStart{topic.ID, replica.Partition, first}
				o.since[start] = cmp.Or(before[start], now)
				age = max(age, now.Sub(o.since[start]))
			})
			if age == 0 || !replica.Leadership().Ready {
				continue
			}
			if o.oldest = max(o.oldest, age); age > o.maxTimeout+abortGrace {
				o.overdue = append(o.overdue, fmt.Sprintf("%s-%d", topic.Name, replica.Partition))
			}
		}
		return true
	})
}

// oldestAge returns the age of the oldest open transaction in the partitions that this node leads, or 0.
func (o *openTransactions) oldestAge() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.oldest
}

// alarms reports the transactions that a timeout should have ended. A younger one is no problem of the
// cluster, since its producer may be at work.
func (o *openTransactions) alarms(node int32) []admin.Alarm {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.overdue) == 0 {
		return nil
	}
	where := slices.Min(o.overdue)
	if len(o.overdue) > 1 {
		where = fmt.Sprintf("%d partitions, such as %s,", len(o.overdue), where)
	}
	alarm := admin.AlarmOf(events.OpenTransaction, node)
	alarm.Consequences = []string{"read_committed consumers cannot read past it"}
	return alarm.For("a transaction has been open in " + where + " for longer than transactions.max_time")
}
