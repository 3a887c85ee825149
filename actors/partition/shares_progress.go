package partition

import (
	"sync"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// shareProgress holds a shares.Progress for each share group of a partition. Only the state machine writes
// it.
type shareProgress struct{ byGroup sync.Map }

// ShareProgress returns how far a share group has got, with the start offset NoOffset if it has not begun. It
// is meant for metrics: the result may be stale, but unlike ReadShares it costs no entry in the Raft log.
func (r *Replica) ShareProgress(group string) shares.Progress {
	if published := r.shares.Load(); published != nil {
		if progress, found := published.byGroup.Load(group); found {
			return progress.(shares.Progress)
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
	if progress, found := table.Progress(group); found {
		p.byGroup.Store(group, progress)
	} else {
		p.byGroup.Delete(group)
	}
}
