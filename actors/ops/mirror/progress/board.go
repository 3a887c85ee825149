package progress

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Board has the progress of all mirrors on one node. It outlives their actors.
type Board struct {
	Env        *request.Env
	mirrors    sync.Map // name → *Mirror
	lastSearch atomic.Pointer[search]
}

// Mirror returns the entry of a mirror, which begins now if there is none.
func (b *Board) Mirror(name string) *Mirror {
	found, exists := b.mirrors.Load(name)
	if !exists {
		found, _ = b.mirrors.LoadOrStore(name, &Mirror{since: b.Env.Now()})
	}
	return found.(*Mirror)
}

// Partition returns the progress of a replica that this node leads, or nil.
func (b *Board) Partition(mirror string, replica *partition.Replica) *Partition {
	if entry, found := b.mirrors.Load(mirror); found {
		if partitions := entry.(*Mirror).Partitions.Load(); partitions != nil {
			return (*partitions)[replica]
		}
	}
	return nil
}

// Forget drops the entry of a mirror that is gone.
func (b *Board) Forget(name string) { b.mirrors.Delete(name) }

// Mirror is the progress of one mirror on one node.
type Mirror struct {
	since time.Time
	// Partitions has those that this node leads. The map is immutable.
	Partitions atomic.Pointer[map[*partition.Replica]*Partition]
	// Sync is nil unless this node copies the metadata. The value is immutable.
	Sync  atomic.Pointer[Sync]
	Bytes atomic.Int64 // fetched from the source
}

// Sync is the outcome of the last rounds in which the metadata was copied.
type Sync struct {
	Since      time.Time          // when this node began with it
	Parts      map[string]Outcome // by api.Part.Name
	Topics     map[string]string  // the problems of single topics
	Selected   []string           // the source's topics that the mirror takes
	Problems   []string
	Notes      []string
	Waiting    string
	CutAt      time.Time // of the newest cut that the copies have reached, or zero
	Redirected bool      // see api.Mirror
}

// Outcome is that of one part.
type Outcome struct {
	At      time.Time // when the last successful round began
	Problem string    // of the last round
	Off     string
}

// Partition is the progress of one partition. Only the actor that is responsible for it writes it.
type Partition struct {
	since     time.Time
	sourceEnd atomic.Int64
	currentAt atomic.Int64 // Unix milliseconds, or 0
	// confirmed is set while the partition has all that the source has. It then shares the time of the last
	// response with the other partitions of its fetch session, so that idle ones cost nothing.
	confirmed atomic.Pointer[atomic.Int64]
	problem   atomic.Pointer[string]
}

// NewPartition returns the progress of a partition of which nothing is known.
func NewPartition(now time.Time) *Partition {
	p := &Partition{since: now}
	p.sourceEnd.Store(int64(protocol.NoOffset))
	return p
}

// SourceEnd returns the last known high watermark of the source, or NoOffset. p may be nil.
func (p *Partition) SourceEnd() protocol.Offset {
	if p == nil {
		return protocol.NoOffset
	}
	return protocol.Offset(p.sourceEnd.Load())
}

// SetSourceEnd notes the high watermark of the source.
func (p *Partition) SetSourceEnd(end protocol.Offset) { p.sourceEnd.Store(int64(end)) }

// CurrentAt returns the latest time, in Unix milliseconds, at which the source had nothing that the partition
// now lacks. It is 0 if none is known. p may be nil.
func (p *Partition) CurrentAt() int64 {
	if p == nil {
		return 0
	}
	// The writer detaches a partition before it renews the shared time, so the second load finds that out.
	if shared := p.confirmed.Load(); shared != nil {
		if at := shared.Load(); p.confirmed.Load() == shared {
			return max(at, p.currentAt.Load())
		}
	}
	return p.currentAt.Load()
}

// Reached notes that the partition has all that the source had at a time.
func (p *Partition) Reached(at int64) { p.currentAt.Store(max(at, p.currentAt.Load())) }

// Attach lets the time of a partition that has caught up go on with confirmed, until Detach.
func (p *Partition) Attach(confirmed *atomic.Int64) { p.confirmed.Store(confirmed) }

// IsAttachedTo reports whether the time of the partition goes on with confirmed.
func (p *Partition) IsAttachedTo(confirmed *atomic.Int64) bool {
	return p.confirmed.Load() == confirmed
}

// Detach ends Attach.
func (p *Partition) Detach() {
	if shared := p.confirmed.Load(); shared != nil {
		p.Reached(shared.Load())
		p.confirmed.Store(nil)
	}
}

// SetProblem says why the partition does not advance. With nil, it does.
func (p *Partition) SetProblem(text *string) { p.problem.Store(text) }

func (p *Partition) problemText() string {
	if p != nil {
		if text := p.problem.Load(); text != nil {
			return *text
		}
	}
	return ""
}

// currentAt is the later of what the fetcher and the log know, at a time now.
func currentAt(p *Partition, state *partition.CopyState, end protocol.Offset, now time.Time) int64 {
	if planted.CurrentWithoutContact && p.SourceEnd() == end {
		return now.UnixMilli()
	}
	return max(p.CurrentAt(), state.CurrentAt)
}
