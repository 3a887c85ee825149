package partitionlog

import (
	"errors"
	"fmt"
	"io"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// Compaction removes records of a log that a later record of the same key replaces, as Kafka's log cleaner
// does. It belongs to one goroutine, which runs it step by step while the owner of the log goes on; only the
// swap of segments happens between two calls of the owner.
//
//	                 first dirty            cleanable
//	|~~~ segments ~~~|~~~~~ dirty ~~~~~|~~~~~~~~~~~~~~~|
//	1. resolve        ~~~~~~~~~~~~~~~~~  which transactions were aborted; only if there are any
//	2. keys           ~~~~~~~~~~~~~~~~~  last record of each key; where memory is too small, in a file
//	3. clean ~~~~~~~~~~~~~~~~~~~~~~~~~~   write what is left of the segments, a group of neighbours into one
//	4. swap                               one new segment for each group, when it is written
//
// The memory does not depend on the number of keys, see compaction_keys.go. A pass may end early because of
// very many records or an open transaction; the next one begins there. An interrupted pass continues where it
// was, see compaction_pass.go.
//
// Removed records leave no gap: a batch without records (batch.Filler) takes the offsets of everything that
// was removed between two remaining batches, within one leader epoch. It has 61 bytes, and thus the chain of
// offsets still proves that nothing is missing, for readers of the files and for replicas that receive them
// in a snapshot transfer. A batch that keeps any of its records keeps its whole range of offsets. The last
// batch of a known producer stays, possibly empty, with its sequence numbers.
type Compaction struct {
	log      *Log
	now      int64
	maxBytes int64 // of the map
	run      func() error
	moved    int64 // bytes read and written in this step
	done     bool

	view      *View
	config    Config
	producers *producers.Table
	from, to  protocol.Offset // what is dirty
	dirty     int64           // bytes of the segments in which that lies from first on
	end       protocol.Offset // what this pass has in its map ends here
	pass      format.Pass     // as it was on record when the pass began or went on
	spans     []span          // closed segments that lie below to
	mapped    int64           // bytes of the dirty part that were read for the map
	first     protocol.Offset // keys are read from here on
	outcomes  *outcomes       // nil while no transaction was met
	reader    batchReader
	at        int // number of the span that reader reads, or of the first that is not in a group yet
	held      batch.Batch
	keep      []bool
	retainer  batch.Retainer
	ongoing   map[int64]struct{} // producers with records of a transaction whose marker has not come yet
	ended     map[int64]struct{} // producers of which a marker has come
	group     *cleaning          // nil between two groups
	unnoted   int64              // bytes of finished groups that chronik-compaction does not record yet

	hole       *format.Erasure // of the first segment when the pass began
	probing    bool            // the pass is for a deadline; see probe
	purging    bool            // nothing is dirty, and the pass only removes expired tombstones
	tombstones bool            // the pass has kept some

	keys       *keyMap
	keyFile    *keyFile    // nil while all keys fit into the map
	batchKeys  []hashedKey // of the batch that was read last
	unput      []hashedKey // those of them that are not in the map yet
	records    uint64      // that have a number: those of the dirty part, and then those before it
	before     uint64      // how many are before it, about; only with a keyFile
	superseded bitset
	runs       []batchRun // of the dirty part, as far as they are not cleaned yet
	// The numbers of the next records to clean, of the dirty part and of what is before it.
	cleaned, cleanedBefore uint64

	// Read, Written, Removed and Passes count the work: bytes, bytes, records, passes over the log.
	Read, Written, Removed int64
	Passes                 int
	// Stalled says that nothing could be compacted, because the dirty part begins with a transaction whose
	// marker is in a segment that cannot be compacted yet. Another compaction at once would end the same way.
	Stalled bool
	// Unreadable are the batches whose records no client can read; they stay as they are. Unread is the base
	// offset of the first one.
	Unreadable int64
	Unread     protocol.Offset
}

// ErrNothingToCompact is returned by Compact for a log that has nothing that could be compacted.
var ErrNothingToCompact = errors.New("nothing to compact")

// Compact begins a compaction at a time (milliseconds since the epoch), whether the log's configuration asks
// for one or not. keyBytes bounds the memory for keys. A log has one compaction at a time, also across
// several Logs on its directory.
func (l *Log) Compact(now, keyBytes int64) (*Compaction, error) {
	c := &Compaction{log: l, now: now, maxBytes: keyBytes}
	if err := c.begin(); err != nil {
		return nil, err
	}
	return c, nil
}

// Step continues until about so many bytes have been read or written and returns the actual number. The
// compaction is over when it returns true or an error; then it has no open files. ErrClosed and
// ErrOffsetOutOfRange mean that the log or its segments have gone meanwhile, a *CorruptError that a batch is
// damaged; the log is unchanged.
func (c *Compaction) Step(bytes int64) (moved int64, done bool, err error) {
	c.moved = 0
	for !c.done && c.moved < bytes && err == nil {
		err = c.run()
	}
	if err != nil {
		c.Close()
		if !c.log.files.owner() {
			err = ErrClosed // the unexpected files are those of a later Log
		}
		err = fmt.Errorf("compact %s: %w", c.log.files.dir, err)
	}
	return c.moved, c.done, err
}

// Close gives up the current group of segments. Swapped segments stay.
func (c *Compaction) Close() {
	c.done = true
	c.reader.close()
	if c.group != nil {
		c.group.abandon()
		c.group = nil
	}
	c.keyFile.close()
	c.keys, c.keyFile, c.superseded, c.runs = nil, nil, nil, nil
}

// nextBatch returns the next batch of the spans from number at on, in offset order; io.EOF after the last. In
// each span it may leave out batches that end before an offset.
func (c *Compaction) nextBatch(r *batchReader, at *int, from protocol.Offset) (batch.Batch, error) {
	for {
		if r.open() {
			b, err := r.next()
			if *at == 0 && c.spans[0].erased.Load() != c.hole {
				return nil, ErrOffsetOutOfRange // Erasure has changed the numbers of the records.
			}
			if err != io.EOF {
				c.moved += int64(len(b))
				c.Read += int64(len(b))
				return b, err
			}
			r.close()
			*at++
		}
		if *at >= len(c.spans) {
			return nil, io.EOF
		}
		if err := r.begin(c.spans[*at], from); err != nil {
			return nil, err
		}
	}
}
