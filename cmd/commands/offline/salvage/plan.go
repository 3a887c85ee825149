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
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// plan is what a salvage would do. It holds the locks of the directory.
type plan struct {
	Options
	view   *overlay.FS
	node   *storage.Inspected
	stores []*sharedlog.Store
	groups map[wal.GroupID]wal.InspectedGroup
	report Report

	image        *image.Image
	member       bool // other nodes have the metadata too
	rebuilt      bool // image replaces the stored metadata
	lostSchemas  bool // the only node loses records of the schema registry
	stored       metadata.StoredImage
	transactions coordinators
	maxProducer  int64

	states    map[wal.GroupID]wal.State // afterwards
	rewritten []*replica
	aside     []string // paths of files and folders that go without a replacement
	indexes   []string // names of damaged indexes of the WAL
}

func newPlan(ctx context.Context, o Options) (_ *plan, err error) {
	p := &plan{
		Options: o, view: overlay.New(o.FS), report: Report{Findings: []Finding{}, Notes: []string{}},
		groups: map[wal.GroupID]wal.InspectedGroup{}, states: map[wal.GroupID]wal.State{},
	}
	if p.node, err = storage.Inspect(o.storage(p.view)); err != nil {
		return nil, err
	}
	if err := p.examine(ctx); err != nil {
		return nil, errors.Join(err, p.close())
	}
	return p, nil
}

func (p *plan) close() error {
	if len(p.stores) > 0 {
		p.stores[0].Close()
	}
	return p.node.Close()
}

func (p *plan) examine(ctx context.Context) error {
	j, committed, err := p.readJournal()
	if err != nil {
		return err
	}
	if j != nil {
		if committed {
			p.report = j.Report
		}
		p.report.SetAside = ""
		p.add(Harmless, path.Join(p.Dir, storage.SalvageJournal), "a salvage was interrupted")
	}
	if committed {
		return nil
	}
	for _, g := range p.node.Log.Groups {
		p.groups[g.Group], p.states[g.Group] = g, g.State
	}
	for _, damage := range p.node.Dir.Damage() {
		p.add(Harmless, path.Join(p.Dir, path.Base(damage.File)), damage.Reason)
	}
	if err := p.readMetadata(); err != nil {
		return fmt.Errorf("read the metadata: %w", err)
	}
	p.reportWAL()
	if err := p.openStores(); err != nil {
		return err
	}
	if err := p.examineReplicas(ctx); err != nil {
		return err
	}
	topics := path.Join(p.Dir, "topics")
	inTopics := func(f Finding) bool { return strings.HasPrefix(f.File, topics) }
	if names, _ := p.FS.List(topics); len(names) == 0 && slices.ContainsFunc(p.report.Findings, inTopics) {
		p.note("%s is empty; if its volume is not mounted, mount it and do not salvage", topics)
	}
	if p.report.NeedsSalvage {
		p.report.NeededBytes = p.neededBytes()
	}
	return nil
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
	var claims []sharedlog.Claim
	for _, r := range p.replicas() {
		if claims = append(claims, partition.Claims(r.found.Checkpoint.Machine)...); incomplete(r.found) {
			claims = append(claims, sharedlog.Claim{Group: r.found.Group, Next: math.MaxInt64})
		}
	}
	store := sharedlog.New(view, p.logDir(), func([]byte) []sharedlog.Claim { return claims })
	store.Checkpointed(image.MetadataGroup, nil)
	p.stores = []*sharedlog.Store{store, p.node.Shared.Store()}
	return errors.Join(err, store.Replayed(sequences))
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
