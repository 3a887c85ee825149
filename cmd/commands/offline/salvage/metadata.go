package salvage

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// Lost metadata may have given out ids and versions, so the counters skip more than it can plausibly hold.
const (
	skippedProducerIDs = metadata.SkippedProducerIDs
	skippedVersions    = 1 << 20
)

func (p *plan) metadataDir() string { return path.Join(p.Dir, "metadata") }

// self returns the id of this node's replica in a group that begins on it.
func (p *plan) self() image.ReplicaID {
	return image.NewReplicaID(p.NodeID, max(1, p.home().node.Dir.Incarnation()))
}

// readMetadata sets the image. If some of it is lost, a member gets it from the others again, and a single
// node rebuilds it.
func (p *plan) readMetadata() (err error) {
	g, dir := p.group(image.MetadataGroup), p.node.Dir
	state, replicated := group.Salvaged(g)
	p.member = replicated &&
		(len(g.Checkpoint.ConfState) > 0 || len(dir.Others()) > 0 || len(dir.InitialVoters()) > 1)
	// A node that has lost the entries in which others joined would be a second cluster if it continued alone.
	if !p.member && incomplete(g) && len(dir.Others()) > 0 && !slices.Contains(p.GiveUp, metadataName) {
		p.member, state = true, group.Joined(g)
		p.note("this node has lost the metadata in which the other nodes joined, and gets it from them; if they "+
			"are gone for good, salvage with --give-up %s instead", metadataName)
	}
	p.stored, err = metadata.ReadStoredImage(p.view, p.metadataDir(), g.Checkpoint.Machine, incomplete(g))
	if err != nil {
		return err
	}
	effect := Harmless
	if p.rebuilt = !p.member && (p.stored.Lost || incomplete(g)); p.stored.Lost && p.member {
		effect, p.states[g.Group] = Replicated, emptied(g)
	} else if p.member && incomplete(g) {
		p.states[g.Group] = state
	}
	if err := p.restoreInitialVoters(); err != nil {
		return err
	}
	r := metadataReplay{plan: p, deleted: map[image.TopicID]bool{}}
	if err := r.run(g); err != nil {
		return err
	}
	if p.rebuilt && len(r.sections) > 0 {
		if p.stored.Lost {
			effect = Lost
		} else {
			p.add(Lost, p.damagedWAL(), "changes of the metadata are lost, or may be")
		}
		p.note("check topics, their settings, users, ACLs and quotas before clients connect: what the lost " +
			"metadata added is missing, and what it removed is back")
		p.note("if a longer retention is among the lost settings, the node deletes records; start it with a long " +
			"log.retention_check_interval until you have checked that")
		if err := r.restoreTopics(); err != nil {
			return err
		}
		p.reportAccess()
	}
	for _, name := range p.stored.Damaged {
		p.aside = append(p.aside, name)
		p.add(effect, name, "this copy of the metadata is damaged or missing")
	}
	return nil
}

// restoreInitialVoters gives a replica of the metadata that has lost its membership the one with which it
// began, so that it can vote again. It does so only if the node has never known any other node.
func (p *plan) restoreInitialVoters() (err error) {
	state, changed := p.states[image.MetadataGroup]
	var voters []uint64
	others := p.node.Dir.Others()
	for _, voter := range p.node.Dir.InitialVoters() {
		voters = append(voters, uint64(image.NewReplicaID(voter.Node, 1)))
		others = slices.DeleteFunc(others, func(id int32) bool { return id == voter.Node })
	}
	if changed && p.member && state.Checkpoint.Index == 0 && len(voters) > 1 && len(others) == 0 &&
		slices.Contains(voters, uint64(p.self())) {
		p.states[image.MetadataGroup], err = group.Forgotten(image.MetadataGroup, voters, state.Hard.Term)
	}
	return err
}

// metadataReplay applies the intact entries of the metadata log to plan.image.
type metadataReplay struct {
	*plan
	// sections has the next Raft group at each place where commands are lost. These may have taken ids, so
	// the ids of each section may be too low by some number.
	sections []wal.GroupID
	deleted  map[image.TopicID]bool
	rejected []*metadatapb.Command
}

func (r *metadataReplay) run(g wal.InspectedGroup) error {
	r.image = r.stored.Image
	index := r.stored.Index
	if !r.stored.Lost {
		index = max(index, g.Checkpoint.Index)
	}
	for i, e := range g.Entries {
		if e.Index <= index {
			continue
		}
		if e.Index > index+1 {
			if err := r.beginSection(); err != nil || r.member {
				return err
			}
		}
		index = e.Index
		if proposals, _ := group.Proposals(wal.State{Entries: g.Entries[i : i+1]}, index); len(proposals) > 0 {
			if err := r.apply(e.Data); err != nil {
				return fmt.Errorf("entry %d: %w", index, err)
			}
		}
	}
	if index < g.Last || g.Uncertain {
		return r.beginSection()
	}
	return nil
}

// beginSection notes lost commands, and makes up for those that formed the cluster and registered the node.
func (r *metadataReplay) beginSection() error {
	r.sections = append(r.sections, r.image.NextGroup())
	return r.editImage(func(s *metadatapb.Snapshot) {
		if s.ClusterId == "" {
			s.ClusterId, s.Features = r.node.Dir.ClusterID(), image.LevelsProto(features.Initial()).GetFeatures()
		}
		if directory, _ := image.ParseTopicID(r.node.Dir.ID()); !r.member && r.image.Broker(r.NodeID) == nil {
			s.Brokers = append(s.Brokers, &metadatapb.Broker{
				Id: r.NodeID, Incarnation: r.self().Incarnation(), Directory: directory[:],
			})
		}
	})
}

func (p *plan) editImage(edit func(*metadatapb.Snapshot)) (err error) {
	snapshot := p.image.Snapshot()
	edit(snapshot)
	p.image, err = image.FromSnapshot(snapshot)
	return err
}

func (r *metadataReplay) apply(data []byte) error {
	command, err := metadatapb.DecodeCommand(data)
	if err != nil {
		return err
	}
	if old := r.image.Topic(command.GetCreateTopic().GetName()); old != nil && len(r.sections) > 0 {
		r.deleted[old.ID] = true // Its deletion is lost.
		r.image, _ = r.image.Apply(&metadatapb.Command{
			Kind: &metadatapb.Command_DeleteTopic{DeleteTopic: &metadatapb.DeleteTopic{Id: old.ID[:]}},
		})
	}
	if id := command.GetDeleteTopic().GetId(); len(id) == len(image.TopicID{}) {
		r.deleted[image.TopicID(id)] = true
	}
	var event image.Event
	r.image, event = r.image.Apply(command)
	if _, rejected := event.(image.Rejected); !rejected || len(r.sections) == 0 {
		return nil
	}
	if command.GetAlterConfig() != nil {
		r.rejected = append(r.rejected, command)
	} else {
		r.sections = append(r.sections, r.image.NextGroup())
	}
	return nil
}

// stageMetadata writes the rebuilt image, or restores a damaged copy of the stored one.
func (p *plan) stageMetadata() (err error) {
	g, dir := p.group(image.MetadataGroup), p.staged(p.metadataDir())
	if !p.rebuilt && !p.lostSchemas {
		if state := p.states[g.Group]; len(p.stored.Damaged) > 0 && !p.stored.Lost && !incomplete(g) {
			state.Checkpoint.Machine, err = metadata.WriteStoredImage(p.FS, dir, p.stored.Index, p.stored.Image)
			p.states[g.Group] = state
		}
		return err
	}
	g.Last = max(g.Last, p.stored.Index) + skippedVersions
	if p.image.Topic(image.SchemasTopic) != nil {
		p.skipSchemaIDs(fmt.Sprint("salvage:", g.Last))
	}
	state, err := group.SalvagedAlone(g, uint64(p.self()), 0)
	if err == nil {
		err = p.editImage(func(s *metadatapb.Snapshot) {
			s.Version = max(s.Version+1, g.Last)
			serial := max(p.maxProducer, 0) & math.MaxUint32 // without the range of the id
			s.NextProducerId = max(s.NextProducerId, serial) + skippedProducerIDs
		})
	}
	if err == nil {
		state.Checkpoint.Machine, err = metadata.WriteStoredImage(p.FS, dir, state.Checkpoint.Index, p.image)
	}
	p.states[g.Group] = state
	return err
}

// skipSchemaIDs makes the schema registry leave a gap before its next id.
func (p *plan) skipSchemaIDs(cause string) {
	gaps := kafkaconfig.Elements(p.image.DefaultConfigs()[kafkaconfig.RegistryIDGaps])
	value := strings.Join(append(gaps, idgaps.Due(cause, idgaps.Size)), ",")
	p.image, _ = p.image.Apply(&metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{
		AlterConfig: &metadatapb.AlterConfig{
			Resource: metadatapb.Resource_RESOURCE_BROKER, Set: map[string]string{kafkaconfig.RegistryIDGaps: value},
		},
	}})
}
