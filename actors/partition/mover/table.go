package mover

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// Settings are the dynamic configs of a node that concern its disks. A disk is an absolute path.
type Settings struct {
	Cordoned []string // disks that get no new replicas; "*" stands for all
	Drained  []string // disks that are to be emptied
	Rate     int64    // bytes a second for all copies together; with 0 the rate adapts
}

// Cordons reports whether a disk is closed to new replicas.
func (s Settings) Cordons(disk string) bool {
	return s.Drains(disk) || slices.Contains(s.Cordoned, disk) || slices.Contains(s.Cordoned, "*")
}

// Drains reports whether the replicas on a disk have to leave it.
func (s Settings) Drains(disk string) bool { return slices.Contains(s.Drained, disk) }

// Move describes a replica that is to go to another shard.
type Move struct {
	Replica  *partition.Replica
	To       *shard.Shard // nil if no shard can take it
	Progress *Progress
	Err      error // why it does not advance, or nil
}

// Progress is written by a mover, and any goroutine may read it.
type Progress struct {
	end, bytes  atomic.Int64
	fallsBehind atomic.Bool
	outcome     atomic.Pointer[Outcome]
}

// Copied returns the end offset and the size of the copy.
func (p *Progress) Copied() (end protocol.Offset, bytes int64) {
	return protocol.Offset(p.end.Load()), p.bytes.Load()
}

// FallsBehind reports whether records arrive faster than they are copied.
func (p *Progress) FallsBehind() bool { return p.fallsBehind.Load() }

// Outcome returns the result of a mover that has terminated, or nil if it was stopped or has panicked.
func (p *Progress) Outcome() *Outcome { return p.outcome.Load() }

// Outcome is the result of a mover. After a copy without an error, Checkpoint opens the copy.
type Outcome struct {
	Checkpoint wal.Checkpoint
	Err        error
}

// Table has what concerns the moves of a node and outlives a replica manager. Any goroutine may call its
// methods.
type Table struct {
	Shards   *shard.Set
	Settings func() Settings
	// Leftovers is for the replica manager alone.
	Leftovers []*Leftover

	moves    atomic.Pointer[[]Move]
	adaptive map[*shard.Shard]*pace.Pacer
	fixed    atomic.Pointer[pace.Pacer] // nil without Settings.Rate
}

// NewTable returns a table without moves. settings may be nil.
func NewTable(shards *shard.Set, settings func() Settings) *Table {
	if settings == nil {
		settings = func() Settings { return Settings{} }
	}
	t := &Table{Shards: shards, Settings: settings, adaptive: map[*shard.Shard]*pace.Pacer{}}
	for _, s := range shards.All() {
		var clients *pace.Meter
		if s.Shared != nil {
			clients = s.Shared.Appends()
		}
		t.adaptive[s] = pace.New(pace.Config{Clients: clients})
	}
	return t
}

// Moves returns the moves that run or wait, ordered by topic and partition. It never blocks, and the result
// must not be changed.
func (t *Table) Moves() []Move {
	if moves := t.moves.Load(); moves != nil {
		return *moves
	}
	return nil
}

// Publish sets the result of Moves.
func (t *Table) Publish(moves []Move) { t.moves.Store(&moves) }

// UpdateRates follows Settings.Rate and the latency of the clients. It is due every second.
func (t *Table) UpdateRates(now time.Time, rate int64) {
	for _, pacer := range t.adaptive {
		pacer.Update(now, 0) // No backlog makes a move urgent.
	}
	if fixed := t.fixed.Load(); rate == 0 {
		t.fixed.Store(nil)
	} else if fixed == nil || fixed.Status().Rate != rate {
		t.fixed.Store(pace.New(pace.Config{Fixed: rate}))
	}
}

// pacers returns what limits a copy between two shards.
func (t *Table) pacers(from, to *shard.Shard) []*pace.Pacer {
	if fixed := t.fixed.Load(); fixed != nil {
		return []*pace.Pacer{fixed}
	}
	return []*pace.Pacer{t.adaptive[from], t.adaptive[to]}
}
