package salvage

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/cmd/commands/offline/overlay"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// olderCopyBytes stands for the unknown amount that a shard has received since it was copied.
const olderCopyBytes = 1 << 32

// of returns the options for a further shard.
func (o Options) of(found shard.Found) Options {
	o.Dir, o.WALDir, o.parent = found.Path(), "", found.Parent
	return o
}

// openShards inspects the further shards. Those that cannot be opened are reported and left alone.
func (w *whole) openShards() error {
	home := w.home()
	found := shard.Find(home.view, home.node.Dir, home.Disks)
	list, err := home.node.Dir.Shards()
	if _, w.listLost = errors.AsType[*datadir.RefusedError](err); err != nil && !w.listLost {
		return err
	}
	marks := home.node.Dir.ShardMarks()
	for _, f := range found {
		if slices.ContainsFunc(w.plans, func(p *plan) bool { return p.found.ID == f.ID }) {
			return fmt.Errorf("%s has the same id as another directory; keep only the newer one in data_dirs",
				f.Path())
		}
		p, err := w.open(home.Options.of(f))
		if err != nil {
			w.leaveAlone(f.Path(), err.Error())
			continue
		}
		p.found = f
		p.checkCopy(marks[f.ID])
	}
	if home.node.Dir.VerifyList(w.furtherDirs()...) != nil {
		w.rollBack()
		w.listLost, list = true, nil
	}
	for _, disk := range home.Disks {
		if owner := datadir.Property(home.view, disk, "shard.of"); owner != "" && owner != home.node.Dir.Owner() {
			w.leaveAlone(disk, "it belongs to another data directory")
		}
	}
	for _, path := range shard.Missing(list, found) {
		w.leaveAlone(path, "it is missing, or data_dirs does not list it")
	}
	for id, record := range list {
		var on *plan
		if at := slices.IndexFunc(w.plans, func(p *plan) bool { return p.found.ID == id }); at >= 0 {
			on = w.plans[at]
		}
		for group := range record.Replicas {
			w.places[wal.GroupID(group)] = on
		}
	}
	return nil
}

// rollBack marks the data directory as an older copy, together with the shards that were copied with it. Any
// other disk may have replicas that its list does not know, so all have to be mounted.
func (w *whole) rollBack() {
	home := w.home()
	for _, p := range w.plans {
		if p == home || p.found.First == home.node.Dir.Owner() && home.node.Dir.VerifyList(p.node.Dir) == nil {
			p.markOlder()
		}
	}
	for _, disk := range home.Disks {
		if !slices.ContainsFunc(w.plans, func(p *plan) bool { return p.found.Disk == disk }) {
			w.leaveAlone(disk, "it is missing; if it is lost for good, take it out of data_dirs")
		}
	}
}

func (w *whole) furtherDirs() (dirs []*datadir.Dir) {
	for _, p := range w.plans[1:] {
		dirs = append(dirs, p.node.Dir)
	}
	return dirs
}

func (w *whole) leaveAlone(path, reason string) {
	w.unread = append(w.unread, Finding{
		Partition: -1, FirstOffset: -1, LastOffset: -1, File: path,
		Reason: "this directory was not read, and a salvage leaves its replicas alone: " + reason,
	})
}

// checkCopy calls markOlder if a shard has not reached the position that the data directory has recorded.
// Only a start shows that, so one is tried on an overlay.
func (p *plan) checkCopy(seen datadir.Mark) {
	started, err := storage.OpenStopped(p.storage(overlay.New(p.view.Base())))
	if err != nil {
		return // The WAL is damaged, and the inspection has the details.
	}
	defer started.Close()
	if started.Dir.VerifyShard(seen) != nil {
		p.markOlder()
	}
}

// markOlder makes all groups of a shard uncertain.
func (p *plan) markOlder() {
	log := p.node.Log
	p.older, log.Exact, log.LostBytes = true, false, olderCopyBytes
	for i := range log.Groups {
		g := &log.Groups[i]
		g.Uncertain, g.EndKnown, g.LostBytes = true, false, olderCopyBytes
	}
}

// placeGroups finds the shard of each group that the list does not name, as a start does. If the list is
// lost, the shard with the newest state of a group has its replica.
func (w *whole) placeGroups() {
	for _, p := range w.plans {
		for id := range p.groups {
			other, placed := w.places[id]
			if !placed || w.listLost && p.hasNewer(id, other) {
				w.places[id] = p
			}
		}
	}
}

// hasNewer reports whether this shard has a newer state of a group than another one. The term of an older
// copy proves nothing, since an interrupted salvage may have raised it.
func (p *plan) hasNewer(id wal.GroupID, other *plan) bool {
	own, rival := p.groups[id], other.groups[id]
	if p.older != other.older {
		return own.Last > rival.Last || own.Last == rival.Last && other.older
	}
	return own.Hard.Term > rival.Hard.Term || own.Hard.Term == rival.Hard.Term && own.Last > rival.Last
}

// holds reports whether the replica of a group is on this shard. The default is the data directory.
func (p *plan) holds(id wal.GroupID) bool {
	on, placed := p.places[id]
	return on == p || !placed && p == p.home()
}

// reportShards adds the findings about whole shards. It needs the metadata.
func (w *whole) reportShards() error {
	home, effect := w.home(), Lost
	if w.member {
		effect = Replicated
	}
	if len(w.unread) > 0 && (w.rebuilt || w.listLost) {
		return fmt.Errorf("what the data directory has lost is rebuilt from all disks, so mount them first: %s: %s",
			w.unread[0].File, w.unread[0].Reason)
	}
	for _, finding := range w.unread {
		finding.Effect = effect
		home.report.Findings = append(home.report.Findings, finding)
	}
	for _, p := range w.plans {
		if p == home && home.hasLostHome {
			p.add(effect, p.Dir, "it is empty or new, so the metadata and the replicas that were there are lost; "+
				"the node gets a new cluster id")
		} else if p.older {
			p.add(effect, p.Dir, "it is an older copy than another directory of the node has seen")
		}
	}
	if !w.listLost {
		return nil
	}
	home.add(Harmless, home.node.Dir.Path("shards.properties"), "the list of shards is made anew from the disks")
	for topic := range w.image.Topics() {
		for _, assigned := range topic.Partitions {
			if _, here := assigned.ReplicaOn(home.NodeID); here && w.places[assigned.Group] == nil {
				home.add(effect, home.Dir, fmt.Sprintf("no disk has %s-%d; if one is not mounted or not in data_dirs, "+
					"change that and do not salvage", topic.Name, assigned.Index))
				home.node.Log.Exact = false
			}
		}
	}
	return nil
}

// list returns the list of shards that the disks show.
func (w *whole) list() datadir.Shards {
	list := datadir.Shards{}
	for _, p := range w.plans[1:] {
		record := datadir.Shard{
			Disk: p.found.Disk, Number: p.found.Number, First: p.found.First, Replicas: map[uint64]uint64{},
		}
		for _, id := range slices.Sorted(maps.Keys(p.states)) {
			if id != image.MetadataGroup && p.holds(id) {
				record.Replicas[uint64(id)] = 0
			}
		}
		list[p.found.ID] = record
	}
	return list
}

// replaceList stores the list that the disks show.
func (w *whole) replaceList(home *datadir.Dir) error {
	if err := home.SetShards(w.list()); err != nil {
		return err
	}
	return home.AcceptList(w.furtherDirs()...)
}

// changeHome applies a change to the real data directory, whose lock the plan holds.
func (w *whole) changeHome(change func(*datadir.Dir) error) error {
	home := w.home()
	return changeDir(home.view.Base(), &home.Options, change)
}

func changeDir(fs vfs.FS, o *Options, change func(*datadir.Dir) error) error {
	dir, err := o.parent.OpenUnrestored(fs, o.Dir, o.NodeID)
	if err != nil {
		return err
	}
	return errors.Join(change(dir), dir.Close())
}

// forgetMark drops the recorded position of a salvaged shard, which may have lost frames before it.
func forgetMark(home *datadir.Dir, id string) error {
	marks := home.ShardMarks()
	if _, recorded := marks[id]; !recorded {
		return nil
	}
	delete(marks, id)
	return home.SetShardMarks(marks)
}

// inCommitOrder returns the shards that change. Each commits by itself, so the order is such that a second
// run after an interruption still sees the damage from which the changes of the remaining shards follow:
// lost metadata, and lost records of the transaction coordinators.
func (w *whole) inCommitOrder() []*plan {
	rank := func(p *plan) int {
		switch {
		case p == w.home() && w.rebuilt:
			return 2
		case slices.ContainsFunc(p.rewritten, func(r *replica) bool { return r.Topic == image.TransactionsTopic }):
			return 1
		}
		return 0
	}
	changed := slices.DeleteFunc(slices.Clone(w.plans), func(p *plan) bool { return !p.report.NeedsSalvage })
	slices.SortStableFunc(changed, func(a, b *plan) int { return rank(a) - rank(b) })
	return changed
}

// merge adds the report of another shard. SetAside stays the first folder, and notes name the others.
func (r *Report) merge(other Report) {
	r.Partitions, r.NeededBytes = r.Partitions+other.Partitions, r.NeededBytes+other.NeededBytes
	r.NeedsSalvage, r.AccessLost = r.NeedsSalvage || other.NeedsSalvage, r.AccessLost || other.AccessLost
	r.Findings = append(r.Findings, other.Findings...)
	for _, note := range other.Notes {
		if !slices.Contains(r.Notes, note) {
			r.Notes = append(r.Notes, note)
		}
	}
	if r.SetAside == "" {
		r.SetAside = other.SetAside
	} else if other.SetAside != "" {
		r.Notes = append(r.Notes, "further damaged files are in "+other.SetAside)
	}
}

func newReport() Report { return Report{Findings: []Finding{}, Notes: []string{}} }

// summary returns the sum of the shards' reports.
func (w *whole) summary() Report {
	sum := newReport()
	for _, p := range w.plans {
		sum.merge(p.report)
	}
	return sum
}
