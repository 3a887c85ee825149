package salvage

import (
	"context"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/cmd/commands/offline/overlay"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/partitionlog/logsalvage"
	"github.com/chronik-go/chronik/storage/wal"
)

// replica is a partition on this node. Its topic is empty if nothing names it.
type replica struct {
	partitionlog.Origin
	on        *plan
	found     wal.InspectedGroup
	id        image.ReplicaID
	firstTerm uint64
	config    partitionlog.Config
	alone     bool // there is no other replica
	follows   bool // see image.HasSource

	remnant partition.Remnant
	log     *logsalvage.Salvage
}

func nameOf(o partitionlog.Origin) string { return fmt.Sprintf("%s-%d", o.Topic, o.Partition) }

func (p *plan) dirOf(o partitionlog.Origin) string { return path.Join(p.Dir, "topics", nameOf(o)) }

// replicas returns the partitions that the metadata assigns to this node and that are on this shard, and the
// other groups of the WAL.
func (p *plan) replicas() (all []*replica) {
	rest, names := maps.Clone(p.groups), map[string]bool{}
	for topic := range p.image.Topics() {
		settings := partition.ConfigOf(kafkaconfig.LayersOf(p.image, p.NodeID, nil, topic)).Log
		for _, assigned := range topic.Partitions {
			id, here := assigned.ReplicaOn(p.NodeID)
			if !here {
				continue
			}
			r := &replica{
				Origin: partitionlog.Origin{Topic: topic.Name, TopicID: topic.ID, Partition: assigned.Index},
				on:     p,
				found:  p.group(assigned.Group), id: id, firstTerm: assigned.FirstTerm(), config: settings,
				alone:   len(assigned.Replicas) == 1 && assigned.Witness == 0,
				follows: image.HasSource(topic),
			}
			if names[nameOf(r.Origin)] = true; p.holds(assigned.Group) {
				all = append(all, r)
				delete(rest, assigned.Group)
			}
		}
	}
	delete(rest, image.MetadataGroup)
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(rest))) {
		r := &replica{on: p, found: rest[id], id: p.self()}
		if origin, named := originOf(r.found); named && !names[nameOf(origin)] && p.member && p.holds(id) {
			r.Origin, names[nameOf(origin)] = origin, true // The stored metadata may lag behind.
		}
		all = append(all, r)
	}
	return all
}

// examineReplicas begins with the partitions of the transaction coordinators, on which the others depend.
func (w *whole) examineReplicas(ctx context.Context) error {
	var all []*replica
	for _, p := range w.plans {
		for _, r := range p.replicas() {
			if all = append(all, r); r.Topic == image.TransactionsTopic {
				all = slices.Insert(all[:len(all)-1], 0, r)
			}
		}
	}
	for _, name := range w.home().GiveUp {
		if name == metadataName && !w.member {
			continue // See errHomeLost and readMetadata.
		}
		if name == metadataName && w.member && !w.stored.Lost {
			w.home().giveUpMetadata(w.home().group(image.MetadataGroup))
		} else if !slices.ContainsFunc(all, func(r *replica) bool { return nameOf(r.Origin) == name }) {
			return fmt.Errorf("this node has no partition %q; name one by topic and number, as in orders-3", name)
		}
	}
	for _, r := range all {
		p := r.on
		state, replicated := group.Salvaged(r.found)
		if len(r.found.Checkpoint.ConfState) > 0 {
			r.alone = !replicated
		}
		_, stored := p.groups[r.found.Group]
		if stored {
			p.states[r.found.Group] = state
		}
		if r.Topic == "" || group.WasWitness(r.found.State) {
			p.cutUnnamed(r)
		} else if stored || r.found.Uncertain {
			p.report.Partitions++
			if err := p.examineReplica(ctx, r); err != nil {
				return fmt.Errorf("%s: %w", nameOf(r.Origin), err)
			}
		}
	}
	return nil
}

func (p *plan) examineReplica(ctx context.Context, r *replica) (err error) {
	var entries []applier.Entry
	if _, err := partitionlog.TopicIDOf(p.view, p.dirOf(r.Origin)); err == nil && r.alone && p.member &&
		len(r.found.Checkpoint.Machine) == 0 && len(r.found.Entries) == 0 {
		// The folder is that of a later group, which the metadata has lost. Its log may have gone on.
		r.found.Uncertain, r.found.EndKnown, r.found.LostBytes = true, false, olderCopyBytes
	}
	if r.alone {
		entries, _ = group.Proposals(r.found.State, math.MaxUint64)
	}
	if r.remnant, err = partition.ReadRemnant(r.found.Checkpoint.Machine, entries); err != nil {
		return err
	}
	r.config.TopicID = r.TopicID
	in := logsalvage.Input{
		FS: p.view, Dir: p.dirOf(r.Origin), Config: r.config, State: r.remnant.Log, Group: r.found.Group,
		Stores: p.stores, IgnoreBucket: slices.Contains(p.GiveUp, nameOf(r.Origin)), NeedsConfirmation: p.member,
	}
	if r.alone {
		in.Tail = p.tailOf(r, entries)
		p.transactions.attach(&in, r, p.member)
	} else if in.IgnoreBucket {
		p.giveUpEntries(r)
	}
	if r.alone && p.ListBucket != nil {
		in.ListBucket = func() ([]partitionlog.RemoteSegment, error) { return p.ListBucket(r.Origin) }
	}
	if r.log, err = logsalvage.Examine(ctx, in); err != nil {
		return err
	}
	p.transactions.examined(r)
	p.maxProducer = max(p.maxProducer, r.log.MaxProducerID)
	refusal := r.log.TryOpen(overlay.New(p.view))
	if refusal != nil && len(r.log.Findings) == 0 {
		reason := refusal.Error()
		if in.State == nil { // The refusal advises to move the records away.
			reason = "no checkpoint describes this folder"
		}
		r.log.Findings = []logsalvage.Finding{{File: in.Dir, Reason: reason}}
	}
	p.decide(r, in.IgnoreBucket, refusal == nil)
	return nil
}

// tailOf describes the entries of the only replica, which are all committed.
func (p *plan) tailOf(r *replica, entries []applier.Entry) logsalvage.Tail {
	g := &r.found
	t := logsalvage.Tail{
		Holes: len(g.Holes) > 0, Stale: g.Uncertain, File: p.damagedWAL(), LostBytes: g.LostBytes,
		MinEnd: r.remnant.MinEnd,
	}
	var lastBatch uint64
	for i, e := range entries {
		if found := partition.Batches(entries[i : i+1]); len(found) > 0 {
			t.Batches, lastBatch = append(t.Batches, found...), e.Index
		}
	}
	for _, hole := range g.Holes {
		if hole.First > lastBatch {
			t.LostEntries, t.LostBytes = t.LostEntries+int64(hole.Last-hole.First+1), t.LostBytes+hole.Bytes
		}
		for _, e := range hole.Remains {
			if len(e.Data) >= batch.HeaderSize && partition.WrittenIn(batch.Batch(e.Data).LeaderEpoch(), e.Term) {
				t.Remains = append(t.Remains, e.Data)
			}
		}
	}
	return t
}

// decide chooses between rewriting the log, emptying the replica and leaving it to the running node.
func (p *plan) decide(r *replica, giveUp, opens bool) {
	var lost, uploaded bool
	for _, f := range r.log.Findings {
		lost, uploaded = lost || f.Base < f.Next && !f.Uploaded, uploaded || f.Uploaded
	}
	dir, damaged := p.dirOf(r.Origin), len(r.log.Findings) > 0
	_, tiered := logsalvage.Traces(p.view, dir)
	rewrite := damaged && (!uploaded || lost || !opens) || incomplete(r.found)
	if !r.alone {
		derived := !lost && !uploaded && !r.found.Uncertain && (opens || !tiered)
		rewrite = damaged && r.remnant.Log != nil && (giveUp || derived)
	}
	if r.alone && lost {
		r.remnant.NoteLoss()
	}
	p.reportReplica(r, rewrite)
	p.reportCorrected(r)
	switch {
	case rewrite:
		p.rewritten, p.report.NeedsSalvage = append(p.rewritten, r), true
	case !opens && r.remnant.Log == nil: // With a checkpoint, the running node copies it again by itself.
		p.states[r.found.Group] = emptied(r.found)
		p.aside, p.report.NeedsSalvage = append(p.aside, dir), true
		p.note("%s is set aside, and copied again from its other replicas", nameOf(r.Origin))
	case damaged:
		p.note("the running node repairs what is marked as replicated from other replicas or the bucket; if it " +
			"finds no intact copy, salvage one node with --give-up TOPIC-PARTITION")
	}
	if r.alone && p.member && incomplete(r.found) {
		p.note("if a partition has got other replicas meanwhile, it is copied from those instead")
	}
	if !r.alone && incomplete(r.found) {
		p.note("replicas that may have lost entries get them from the others; if no replica has an entry, " +
			"its partition stays offline, and cluster status names the way out")
	}
}

// emptied returns the state of a replica that has forgotten everything but its term.
func emptied(found wal.InspectedGroup) wal.State {
	found.Uncertain = true
	state, _ := group.Salvaged(found)
	return wal.State{Group: found.Group, Hard: wal.HardState{Term: state.Hard.Term, Vote: state.Hard.Vote}}
}

func (p *plan) reportReplica(r *replica, rewrite bool) {
	for _, f := range r.log.Findings {
		finding := Finding{
			Effect: Harmless, Topic: r.Topic, Partition: r.Partition, FirstOffset: -1, LastOffset: -1,
			Estimated: f.Estimated, File: f.File, Reason: f.Reason,
		}
		if f.Base < f.Next {
			finding.Effect, finding.FirstOffset, finding.LastOffset = Lost, f.Base, f.Next-1
		}
		if f.Uploaded || !rewrite {
			finding.Effect = Replicated
		}
		if p.report.Findings = append(p.report.Findings, finding); finding.Effect == Lost {
			p.noteLoss(r, f.Estimated)
		}
	}
	if r.remnant.SharesLost {
		p.note("share groups may get records of %s again", r.Topic)
	}
	if r.alone && incomplete(r.found) {
		p.note("where entries of the write-ahead log are lost, a recent trim may be undone, and a batch that a " +
			"producer sends again may be stored twice")
	} else if len(r.found.Holes) > 0 {
		p.add(Replicated, p.damagedWAL(), fmt.Sprintf("recent entries are damaged or missing, so this replica "+
			"needs the others for its records from offset %d on", endAt(r.found.State, r.found.Consistent)))
		added := &p.report.Findings[len(p.report.Findings)-1]
		added.Topic, added.Partition = r.Topic, r.Partition
	}
}

// reportCorrected names the recent batches in which the replay has corrected a bit.
func (p *plan) reportCorrected(r *replica) {
	entries, _ := group.Proposals(r.found.State, math.MaxUint64)
	for i, e := range entries {
		if file, corrected := r.found.Corrected[e.Index]; corrected {
			for _, b := range partition.Batches(entries[i : i+1]) {
				p.report.Findings = append(p.report.Findings, Finding{
					Effect: Harmless, Topic: r.Topic, Partition: r.Partition, FirstOffset: b.BaseOffset(),
					LastOffset: b.NextOffset() - 1, File: file, Reason: "a flipped bit can be corrected",
				})
			}
		}
	}
}

func (p *plan) noteLoss(r *replica, estimated bool) {
	if estimated {
		p.note("where the number of lost records is not known, offsets skip ahead so that none is given out twice")
	}
	switch {
	case r.Topic == image.OffsetsTopic:
		p.note("consumer groups may go back to earlier commits, or to their auto.offset.reset")
	case r.Topic == image.TransactionsTopic:
		p.note("transactional producers may have to be restarted")
	case r.Topic == image.SchemasTopic && !p.member:
		p.lostSchemas = true
		p.note("schemas may be missing; new schema ids begin beyond a gap")
	case r.Topic == image.SchemasTopic:
		p.note("schemas may be missing; if no other replica has them, new schema ids begin beyond a gap")
	case r.config.Compact:
		p.note("%s is compacted: keys may go back to older values, and a lost tombstone brings its key back",
			r.Topic)
	}
}

// cutUnnamed ends the log of a sole voter that has no known partition at its first hole. Usually its topic is
// deleted. But the metadata of a member may lag behind, so a filler keeps the offsets from being used again.
func (p *plan) cutUnnamed(r *replica) {
	g := r.found
	if !r.alone || !incomplete(g) {
		return
	}
	_, after := group.Proposals(g.State, g.Consistent)
	alone, _ := group.SalvagedAlone(g, uint64(r.id), 0) // The id is valid.
	g.Entries = slices.Clone(g.Entries[:g.Consistent-g.Checkpoint.Index])
	g.Hard = wal.HardState{Term: alone.Hard.Term, Commit: g.Consistent}
	end := endAt(g.State, g.Consistent)
	if p.member {
		skip := logsalvage.OffsetsWithin(p.node.Log.LostBytes)
		for _, b := range partition.Batches(after) {
			skip += b.NextOffset() - b.BaseOffset()
		}
		filler := batch.Filler(end, end+min(skip, math.MaxInt32), protocol.LeaderEpoch(g.Hard.Term))
		g.Entries = append(g.Entries, wal.Entry{Term: g.Hard.Term, Index: g.Consistent + 1, Data: filler})
		p.add(Lost, p.damagedWAL(), fmt.Sprintf(
			"Raft group %d, whose partition is not known, loses its records from offset %d on", g.Group, end))
		g.State = group.Rewritten(r.found, g.State)
	}
	p.states[g.Group] = g.State
}
