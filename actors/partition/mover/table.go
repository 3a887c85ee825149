package mover

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// Settings are the dynamic configs and the settings that concern the disks of a node. A disk is an absolute
// path.
type Settings struct {
	Cordoned []string // disks that get no new replicas; "*" stands for all
	Drained  []string // disks that are to be emptied
	Rate     int64    // bytes a second for all copies together; with 0 the rate adapts

	Automatic   bool // replicas may move without a command
	DiskPercent int  // see placement.Settings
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
	Reason   image.Reason // image.ByHand unless the planner has chosen the replica
	Running  bool
	Progress *Progress // nil in Plan.Held
	Err      error     // why it does not advance, or nil
}

// Plan is what the replica manager publishes. Nothing in it may be changed.
type Plan struct {
	Moves []Move // those that run or wait, in the order in which they begin
	Held  []Move // those that would be made if automatic moves were on
	// Version is the PlacementVersion of the image for which the planner has last looked for moves.
	Version    uint64
	Pinned     map[string]bool             // the replicas that an operator has placed, by name
	Immobile   map[*partition.Replica]bool // see placement.Immobile
	Departures []Departure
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

	plan     atomic.Pointer[Plan]
	arrivals atomic.Pointer[placement.Arrivals]
	adaptive map[*shard.Shard]*pace.Pacer
	fixed    atomic.Pointer[pace.Pacer] // nil without Settings.Rate
}

// NewTable returns a table without moves. settings may be nil.
func NewTable(shards *shard.Set, settings func() Settings) *Table {
	if settings == nil {
		settings = func() Settings { return Settings{DiskPercent: 100} }
	}
	t := &Table{Shards: shards, Settings: settings, adaptive: map[*shard.Shard]*pace.Pacer{}}
	t.Publish(Plan{})
	t.Expect(nil)
	for _, s := range shards.All() {
		var clients *pace.Meter
		if s.Shared != nil {
			clients = s.Shared.Appends()
		}
		t.adaptive[s] = pace.New(pace.Config{Clients: clients})
	}
	return t
}

// Plan returns what was last published. It never blocks.
func (t *Table) Plan() *Plan { return t.plan.Load() }

// Moves returns Plan.Moves.
func (t *Table) Moves() []Move { return t.Plan().Moves }

// Publish sets the result of Plan.
func (t *Table) Publish(plan Plan) { t.plan.Store(&plan) }

// Arrivals returns the replicas that the controller has announced. The result must not be changed.
func (t *Table) Arrivals() placement.Arrivals { return *t.arrivals.Load() }

// Expect sets the result of Arrivals.
func (t *Table) Expect(arrivals placement.Arrivals) { t.arrivals.Store(&arrivals) }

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
