package salvage

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/cmd/commands/offline/overlay"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// whole is what the plans of all shards of a node have in common.
type whole struct {
	plans    []*plan               // the data directory first
	places   map[wal.GroupID]*plan // nil stands for a shard that cannot be read
	unread   []Finding             // those shards
	listLost bool                  // the list of shards has to be made anew

	image        *image.Image
	member       bool // other nodes have the metadata too
	rebuilt      bool // image replaces the stored metadata
	lostSchemas  bool // the only node loses records of the schema registry
	stored       metadata.StoredImage
	transactions coordinators
	maxProducer  int64
}

func (w *whole) home() *plan { return w.plans[0] }

// plan is what a salvage would do to one shard. It holds the locks of that directory.
type plan struct {
	Options
	*whole
	found  shard.Found // zero for the data directory
	older  bool        // the shard is an older copy
	view   *overlay.FS
	node   *storage.Inspected
	stores []*sharedlog.Store
	groups map[wal.GroupID]wal.InspectedGroup
	report Report

	states    map[wal.GroupID]wal.State // afterwards
	rewritten []*replica
	aside     []string // paths of files and folders that go without a replacement
	indexes   []string // names of damaged indexes of the WAL
}

func newPlans(ctx context.Context, o Options) (*whole, error) {
	w := &whole{places: map[wal.GroupID]*plan{}}
	_, err := w.open(o)
	if err == nil {
		err = w.openShards()
	}
	if err == nil {
		err = w.examine(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, w.close())
	}
	return w, nil
}

func (w *whole) open(o Options) (_ *plan, err error) {
	p := &plan{
		Options: o, whole: w, view: overlay.New(o.FS), report: newReport(),
		groups: map[wal.GroupID]wal.InspectedGroup{}, states: map[wal.GroupID]wal.State{},
	}
	if p.node, err = storage.Inspect(o.storage(p.view)); err != nil {
		return nil, err
	}
	w.plans = append(w.plans, p)
	return p, nil
}

func (w *whole) close() (err error) {
	for _, p := range w.plans {
		if len(p.stores) > 0 {
			p.stores[0].Close()
		}
		err = errors.Join(err, p.node.Close())
	}
	return err
}

func (w *whole) examine(ctx context.Context) error {
	interrupted := false
	for _, p := range w.plans {
		committed, err := p.begin()
		if err != nil {
			return err
		}
		interrupted = interrupted || committed
	}
	if interrupted {
		return nil
	}
	w.placeGroups()
	if err := w.home().readMetadata(); err != nil {
		return fmt.Errorf("read the metadata: %w", err)
	}
	if err := w.reportShards(); err != nil {
		return err
	}
	for _, p := range w.plans {
		p.reportWAL()
		if err := p.openStores(); err != nil {
			return err
		}
	}
	if err := w.examineReplicas(ctx); err != nil {
		return err
	}
	w.home().report.NeedsSalvage = w.home().report.NeedsSalvage || w.lostSchemas
	for _, p := range w.plans {
		p.conclude()
	}
	return nil
}

// begin reads the journal and the groups, and reports whether a salvage has been committed but not completed.
func (p *plan) begin() (committed bool, err error) {
	j, committed, err := p.readJournal()
	if err != nil {
		return false, err
	}
	if j != nil {
		if committed {
			p.report = j.Report
		}
		p.report.SetAside = ""
		p.add(Harmless, path.Join(p.Dir, storage.SalvageJournal), "a salvage was interrupted")
	}
	if committed {
		return true, nil
	}
	for _, g := range p.node.Log.Groups {
		p.groups[g.Group], p.states[g.Group] = g, g.State
	}
	for _, damage := range p.node.Dir.Damage() {
		p.add(Harmless, path.Join(p.Dir, path.Base(damage.File)), damage.Reason)
	}
	return false, nil
}

func (p *plan) conclude() {
	topics := path.Join(p.Dir, "topics")
	inTopics := func(f Finding) bool { return strings.HasPrefix(f.File, topics) }
	if names, _ := p.FS.List(topics); len(names) == 0 && slices.ContainsFunc(p.report.Findings, inTopics) {
		p.note("%s is empty; if its volume is not mounted, mount it and do not salvage", topics)
	}
	if p.report.NeedsSalvage {
		p.report.NeededBytes = p.neededBytes()
	}
}

// add reports damage that belongs to no partition.
func (p *plan) add(effect Effect, file, reason string) {
	p.report.NeedsSalvage = true
	p.report.Findings = append(p.report.Findings, Finding{
		Effect: effect, Partition: -1, FirstOffset: -1, LastOffset: -1, File: file, Reason: reason,
	})
}

func (p *plan) note(format string, values ...any) {
	if text := fmt.Sprintf(format, values...); !slices.Contains(p.report.Notes, text) {
		p.report.Notes = append(p.report.Notes, text)
	}
}

func (p *plan) reportWAL() {
	log, effect := p.node.Log, Harmless
	if log.Refusal != nil {
		if effect = Lost; p.member {
			effect = Replicated
		}
		if len(log.Damage) == 0 {
			p.add(effect, p.logDir(), log.Refusal.Error())
		}
	}
	for _, damage := range log.Damage {
		reason := fmt.Sprintf("%d bytes at position %d: %s", damage.Bytes, damage.Position, damage.Reason)
		if damage.Repairable {
			p.add(Harmless, damage.File, reason)
		} else {
			p.add(effect, damage.File, reason)
		}
	}
}

// damagedWAL returns the file in which entries were lost, or their folder if there are several.
func (p *plan) damagedWAL() string {
	var files []string
	for _, damage := range p.node.Log.Damage {
		if !damage.Repairable {
			files = append(files, damage.File)
		}
	}
	if len(slices.Compact(files)) == 1 {
		return files[0]
	}
	return p.logDir()
}

// group returns what the WAL has of a group. One that has left no trace may have been lost.
func (p *plan) group(id wal.GroupID) wal.InspectedGroup {
	if found, has := p.groups[id]; has {
		return found
	}
	log := p.node.Log
	return wal.InspectedGroup{State: wal.State{Group: id}, Uncertain: !log.Exact, LostBytes: log.LostBytes}
}

func incomplete(g wal.InspectedGroup) bool { return g.Uncertain || len(g.Holes) > 0 }

// openStores builds the catalog that a start has after the salvage, when all present files are kept ones. A
// group whose checkpoint may be stale claims all its batches.
func (p *plan) openStores() error {
	view := overlay.New(p.view)
	sequences, err := walFiles(view, p.logDir())
	if err != nil {
		return err
	}
	for _, sequence := range sequences {
		if name, damaged := sharedlog.CheckIndex(view, p.logDir(), sequence); damaged {
			p.add(Harmless, name, "it is damaged, and follows from the records")
			p.indexes, err = append(p.indexes, path.Base(name)), errors.Join(err, view.Remove(name))
		}
	}
	names, listErr := view.List(p.logDir())
	for _, name := range names {
		if sharedlog.IsSummary(name) { // It lacks the batches that only a stale checkpoint claims.
			p.indexes, err = append(p.indexes, name), errors.Join(err, view.Remove(path.Join(p.logDir(), name)))
		}
	}
	var claims []sharedlog.Claim
	for _, r := range p.replicas() {
		if claims = append(claims, partition.Claims(r.found.Checkpoint.Machine)...); incomplete(r.found) {
			claims = append(claims, sharedlog.Claim{Group: r.found.Group, Next: math.MaxInt64})
		}
	}
	store := sharedlog.New(view, p.logDir(), func([]byte) []sharedlog.Claim { return claims })
	store.Checkpointed(image.MetadataGroup, nil)
	p.stores = []*sharedlog.Store{store, p.node.Shared.Store()}
	return errors.Join(err, listErr, store.Replayed(sequences))
}

// walFiles returns the numbers of the files of a WAL, ascending.
func walFiles(fs vfs.FS, dir string) (sequences []uint32, err error) {
	names, err := fs.List(dir)
	for _, name := range names {
		number, _ := strconv.ParseUint(strings.TrimSuffix(name, path.Ext(name)), 10, 32)
		if wal.FilePath("", uint32(number)) == name {
			sequences = append(sequences, uint32(number))
		}
	}
	return sequences, err
}
