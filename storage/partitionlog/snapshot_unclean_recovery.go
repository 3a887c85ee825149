package partitionlog

import (
	"fmt"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Unclean recovery during a snapshot transfer. When all replicas with more data are lost, a replica may have
// to continue with a partial transfer. The transferred batches are committed and stay. But its WAL and its
// producer table may disagree with them, which the rest of the transfer or later entries would have repaired:
//
//	its write-ahead log has          and the log has                  so
//	batches that were committed      the same ones                    they are repeated
//	batches that never were, of a    what was committed in their      they are left out (Contradicts)
//	deposed leader                   place
//	nothing of what was copied       records of producers that the    the table is made from the records
//	                                 table does not know              (FollowProducers)

// Contradicts reports whether a batch can neither follow this log nor be in it.
func (l *Log) Contradicts(b batch.Batch) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	base, next, epoch := b.BaseOffset(), b.NextOffset(), b.LeaderEpoch()
	switch {
	case base >= l.end:
		return base > l.end || epoch < l.epochs.Latest()
	case next <= l.start:
		return false
	}
	return next > l.end || l.epochs.At(max(base, l.start)) != epoch
}

// followBytes is how much FollowProducers reads at once, except for a larger batch.
const followBytes = 1 << 20

// FollowProducers rebuilds a producer table that is Behind from the records up to the end of the log. What
// producers wrote before the log start remains unknown. No append may run concurrently.
func (l *Log) FollowProducers() error {
	l.mu.Lock()
	from := max(l.producers.end, l.start)
	l.mu.Unlock()
	for view := l.View(); from < view.End(); {
		data, err := regionBytes(view.Read(from, followBytes, true))
		if err != nil {
			return fmt.Errorf("read producers of %s from %d: %w", l.files.dir, from, err)
		}
		next := l.followBatches(data, from)
		if next == from {
			return fmt.Errorf("read producers of %s from %d: no whole batch", l.files.dir, from)
		}
		from = next
	}
	return nil
}

// followBatches takes note of whole batches and returns where the next one begins.
func (l *Log) followBatches(data []byte, from protocol.Offset) protocol.Offset {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := l.producers.updateAll(data, from)
	l.settleOpen()
	return next
}
