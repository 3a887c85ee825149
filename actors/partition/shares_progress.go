package partition

import (
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// shareProgress holds a shares.Progress for each share group of a partition. Only the state machine writes
// it.
type shareProgress struct {
	byGroup      sync.Map     // from a name to a publishedShare
	count, bytes atomic.Int64 // of all groups
}

type publishedShare struct {
	shares.Progress
	bytes int64
}

// ShareFootprint returns what the state of the share groups counts in a capacity account.
func (r *Replica) ShareFootprint() capacity.Amount {
	if published := r.shares.Load(); published != nil {
		return capacity.Amount{Count: published.count.Load(), Bytes: published.bytes.Load()}
	}
	return capacity.Amount{}
}

// ShareProgress returns how far a share group has got, with the start offset NoOffset if it has not begun. It
// is meant for metrics: the result may be stale, but unlike ReadShares it costs no entry in the Raft log.
func (r *Replica) ShareProgress(group string) shares.Progress {
	if published := r.shares.Load(); published != nil {
		if progress, found := published.byGroup.Load(group); found {
			return progress.(publishedShare).Progress
		}
	}
	return shares.Progress{Start: protocol.NoOffset}
}

// publishShares replaces the published progress of all share groups.
func (r *Replica) publishShares(table *shares.Table) {
	if table.Len() == 0 {
		r.shares.Store(nil)
		return
	}
	published := new(shareProgress)
	for _, group := range table.Groups() {
		published.update(table, group)
	}
	r.shares.Store(published)
}

// publishShare publishes the progress of one share group after a command has changed it.
func (r *Replica) publishShare(table *shares.Table, group string) {
	if published := r.shares.Load(); published != nil {
		published.update(table, group)
	} else {
		r.publishShares(table)
	}
}

func (p *shareProgress) update(table *shares.Table, group string) {
	var before any
	bytes := table.Bytes(group)
	if progress, found := table.Progress(group); found {
		before, _ = p.byGroup.Swap(group, publishedShare{progress, bytes})
	} else {
		before, _ = p.byGroup.LoadAndDelete(group)
	}
	replaced, _ := before.(publishedShare)
	p.bytes.Add(bytes - replaced.bytes)
	p.count.Store(int64(table.Len()))
}
