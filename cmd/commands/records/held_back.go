package records

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// transactionInterval is how often a read that waits for records looks for open transactions.
const transactionInterval = 4 * time.Second

// heldBack tells the user about the open transactions behind which a read of committed records stops.
type heldBack struct {
	session    *ops.Session
	client     *kgo.Client
	partitions map[string][]int32
}

func newHeldBack(s *ops.Session, client *kgo.Client, parts []*partition) heldBack {
	h := heldBack{s, client, map[string][]int32{}}
	for _, part := range parts {
		if part.leader >= 0 {
			h.partitions[part.topic] = append(h.partitions[part.topic], part.number)
		}
	}
	return h
}

// watchTransactions begins to look for the transactions that hold back a read up to the position to. The
// caller ends that with report, and says whether the read has reached its end. A read that ends by itself
// gets its note below the records, where it is seen. It looks first, since the transaction may end meanwhile.
func (r *Read) watchTransactions(h heldBack, to ops.Position) (report func(atEnd bool)) {
	var blocked []transactions.Blocked
	if !r.Uncommitted && !r.Follow {
		blocked = h.before(to)
	}
	stop := h.watch(r.Group, r.Follow && !r.Uncommitted)
	return func(atEnd bool) {
		if stop(); atEnd {
			h.note(blocked)
		}
	}
}

// before returns the partitions in which an open transaction begins before the position to. Any record
// behind a transaction may have any time, so a position in time excludes none.
func (h heldBack) before(to ops.Position) []transactions.Blocked {
	blocked := transactions.FindBlocked(h.session, h.client, h.partitions).Blocked
	return slices.DeleteFunc(blocked, func(b transactions.Blocked) bool {
		return to.Kind == ops.AtStart || to.Kind == ops.AtOffset && to.Offset <= b.LastStable
	})
}

func (h heldBack) note(blocked []transactions.Blocked) {
	transactions.Note(h.session, blocked,
		"The records from there on are held back until the transaction ends; --uncommitted prints them now.")
}

// watch notes lasting transactions until stop is called: if records is set, those that hold records back,
// and if group is set, one that keeps the group's offsets from its members.
func (h heldBack) watch(group string, records bool) (stop func()) {
	session, done := *h.session, make(chan struct{})
	ctx, cancel := context.WithCancel(session.Context)
	session.Context, h.session = ctx, &session
	go func() {
		defer close(done)
		stops, pendingRounds := map[topicPartition]stableOffset{}, 0
		for ctx.Err() == nil {
			if records {
				h.noteNew(stops)
			}
			if pendingRounds++; group == "" || !transactions.HasPendingOffsets(ctx, h.client, group) {
				pendingRounds = 0
			}
			if pendingRounds == 2 {
				session.Note("An open transaction has sent offsets of group %s, and new members wait until it ends. "+
					"See: chronik-server transaction list --topic __consumer_offsets", show.Text(group))
			}
			_ = backoff.Sleep(ctx, transactionInterval) // Its error ends the loop.
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// stableOffset is the last stable offset at which a partition was last seen to be blocked.
type stableOffset struct {
	offset int64
	noted  bool
}

// noteNew notes each lasting transaction once. One of unknown age, as ACLs make it, counts as lasting when it
// is seen again. Otherwise every round would note the current transaction of a working producer.
func (h heldBack) noteNew(stops map[topicPartition]stableOffset) {
	var fresh []transactions.Blocked
	for _, b := range transactions.Lasting(h.before(ops.Position{})) {
		at := topicPartition{b.Topic, b.Partition}
		before, known := stops[at]
		again := known && before.offset == b.LastStable
		lasting := again || b.Transaction.State != transactions.Unknown
		if lasting && (!again || !before.noted) {
			fresh = append(fresh, b)
		}
		stops[at] = stableOffset{b.LastStable, lasting}
	}
	if h.session.Context.Err() == nil { // Interrupted requests make every transaction look unknown.
		h.note(fresh)
	}
}
