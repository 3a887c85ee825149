package activity

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// maxCursors bounds the cursors of a node. Each takes about 130 bytes.
	maxCursors = 200_000
	// retention is how long an unused cursor or an incident is of interest.
	retention = time.Hour
)

// Table holds the activity on one node. The zero value is empty, and a nil *Table records nothing. Any
// goroutine may use it.
type Table struct {
	readers sync.Map // *Reader → nil
	cursors atomic.Int64

	mutex     sync.Mutex // guards the incidents
	denials   incidents[Denial]
	throttles incidents[Throttle]
}

// Reader records the fetches of one connection or share session. Only one goroutine at a time may record, and
// any may call Close. A nil *Reader records nothing.
type Reader struct {
	table             *Table
	client            evidence.Client
	shareGroup        string
	incomplete        atomic.Bool // A partition has got no cursor.
	prunedAt          int64
	until, impliedFor atomic.Int64 // see Continued

	// The recording goroutine alone changes cursors. So it reads them without the mutex.
	mutex   sync.Mutex
	cursors map[wal.GroupID]*cursor
	closed  bool
}

// cursor is the state behind an evidence.Fetch. Times are Unix nanoseconds. A report may mix the fields of
// two consecutive fetches.
type cursor struct {
	evidence.Partition
	offset, from     atomic.Int64
	until, busySince atomic.Int64
	flags            atomic.Uint32 // the error code in the low 16 bits, and the bits below
	activeAt         int64         // when it last had records; only the recording goroutine uses it
}

const (
	readCommitted = 1 << (16 + iota)
	behind
	served
	implied
)

// Open returns the reader of a connection. shareGroup is empty unless it is for a share session.
func (t *Table) Open(client evidence.Client, shareGroup string) *Reader {
	if t == nil {
		return nil
	}
	r := &Reader{table: t, client: client, shareGroup: evidence.Clip(shareGroup)}
	t.readers.Store(r, nil)
	return r
}

// Close removes the reader from the table.
func (r *Reader) Close() {
	if r == nil {
		return
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if !r.closed {
		r.closed = true
		r.table.readers.Delete(r)
		r.table.cursors.Add(-int64(len(r.cursors)))
	}
}

// Fetch is one partition of a Fetch request.
type Fetch struct {
	Offset    protocol.Offset
	Code      protocol.Code
	Committed bool          // The isolation level is read_committed.
	Behind    bool          // There are records from Offset on.
	Wait      time.Duration // how long the request may wait for records
	IsImplied bool          // Later requests may include the partition without recording it; see Continued.
}

// Continued records a Fetch request that may wait for so long. It stands for a fetch of the partitions with
// Fetch.IsImplied, each of which is recorded itself at least once in impliedFor.
func (r *Reader) Continued(now time.Time, wait, impliedFor time.Duration) {
	if r != nil {
		r.until.Store(now.Add(wait).UnixNano())
		r.impliedFor.Store(int64(impliedFor + wait))
	}
}

// Fetched records a fetch.
func (r *Reader) Fetched(now time.Time, replica *partition.Replica, f Fetch) {
	at, offset := now.UnixNano(), int64(f.Offset)
	c := r.cursorOf(at, replica, offset)
	if c == nil {
		return
	}
	before := c.flags.Load()
	flags := uint32(uint16(f.Code)) | before&served
	if f.Committed {
		flags |= readCommitted
	}
	if f.Behind {
		flags |= behind
	}
	if f.IsImplied {
		flags |= implied
	}
	if previous := c.offset.Load(); f.Behind || offset != previous {
		if at-c.activeAt >= int64(evidence.Pause) {
			c.from.Store(previous)
			c.busySince.Store(at)
		}
		if c.activeAt = at; f.Behind || offset > previous && uint16(before) == 0 {
			flags |= served
		}
		c.offset.Store(offset)
	}
	if flags != before {
		c.flags.Store(flags)
	}
	c.until.Store(at + int64(f.Wait))
}

// Polled records that a share consumer has asked for records of a partition, and may wait for them.
func (r *Reader) Polled(now time.Time, replica *partition.Replica, wait time.Duration) {
	if c := r.cursorOf(now.UnixNano(), replica, 0); c != nil {
		c.until.Store(now.Add(wait).UnixNano())
	}
}

// Acquired records that a share consumer has got records of a partition.
func (r *Reader) Acquired(now time.Time, replica *partition.Replica) {
	if c := r.cursorOf(now.UnixNano(), replica, 0); c != nil {
		c.busySince.CompareAndSwap(0, now.UnixNano())
	}
}

// Acknowledged records that a share consumer has acknowledged records of a partition.
func (r *Reader) Acknowledged(now time.Time, replica *partition.Replica) {
	if c := r.cursorOf(now.UnixNano(), replica, 0); c != nil {
		c.busySince.Store(0)
	}
}

// cursorOf returns the cursor of a partition, or nil if there can be none. A new one begins at offset.
func (r *Reader) cursorOf(now int64, replica *partition.Replica, offset int64) *cursor {
	if r == nil || replica == nil {
		return nil
	}
	if c := r.cursors[replica.Group]; c != nil {
		return c
	}
	if now-r.prunedAt > int64(retention) {
		r.prune(now)
	}
	if r.table.cursors.Load() >= maxCursors {
		r.incomplete.Store(true)
		return nil
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.closed {
		return nil
	}
	if r.cursors == nil {
		r.cursors = make(map[wal.GroupID]*cursor)
	}
	c := &cursor{Partition: evidence.Partition{Topic: replica.Topic, Partition: replica.Partition}}
	c.offset.Store(offset)
	c.from.Store(offset)
	c.until.Store(now)
	r.cursors[replica.Group] = c
	r.table.cursors.Add(1)
	return c
}

// prune drops the cursors of partitions that the connection has stopped reading.
func (r *Reader) prune(now int64) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.prunedAt = now; r.closed {
		return
	}
	before := len(r.cursors)
	maps.DeleteFunc(r.cursors, func(_ wal.GroupID, c *cursor) bool {
		return now-c.until.Load() > int64(retention)
	})
	r.table.cursors.Add(int64(len(r.cursors) - before))
	r.incomplete.Store(false)
}

// Fetches returns what the clients read in the topics, and whether some of it is missing.
func (t *Table) Fetches(now time.Time, clients Clients, topics map[string]bool) ([]evidence.Fetch, bool) {
	if t == nil {
		return nil, true
	}
	var fetches []evidence.Fetch
	incomplete := false
	for key := range t.readers.Range {
		r := key.(*Reader)
		client, wanted := clients.Match(r.client)
		if !wanted {
			continue
		}
		if len(fetches) >= evidence.MaxEntries {
			return fetches, true
		}
		incomplete = incomplete || r.incomplete.Load()
		r.mutex.Lock()
		for _, c := range r.cursors {
			if topics[c.Topic] {
				fetches = append(fetches, c.describe(now.UnixNano(), client, r))
			}
		}
		r.mutex.Unlock()
	}
	return fetches, incomplete
}

func (c *cursor) describe(now int64, client evidence.Client, r *Reader) evidence.Fetch {
	flags, until := c.flags.Load(), c.until.Load()
	if flags&implied != 0 {
		until = max(until, min(r.until.Load(), until+r.impliedFor.Load()))
	}
	fetch := evidence.Fetch{
		Client: client, Partition: c.Partition, ShareGroup: r.shareGroup,
		Idle: time.Duration(max(0, now-until)), Offset: c.offset.Load(), From: c.from.Load(),
		Code: int16(flags), Committed: flags&readCommitted != 0, Behind: flags&behind != 0,
		Served: flags&served != 0,
	}
	if since := c.busySince.Load(); since != 0 {
		fetch.Busy = time.Duration(max(0, now-since))
	}
	return fetch
}
