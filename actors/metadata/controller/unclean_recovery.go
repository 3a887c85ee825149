package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// forceReconfigure is the controller's step of unclean recovery: it turns recovery plans into a command.
// Time has passed since the replica states were collected, so it skips the plans that are stale, and the
// caller repeats its check if necessary:
//
//	a plan is skipped if                              because
//	the partition has another group, or is deleted    another request came first
//	a broker that was unreachable is running, or      its log may be more up to date than the seeds'
//	has registered since
//	a seed is no longer a replica                     it has lost its disk, or was removed
//	it truncates a topic that is not frozen           clients may have written since
func (p *Planner) forceReconfigure(tail *image.Image, r ForceReconfigure) (Plan, error) {
	topic := tail.TopicByID(r.ID)
	if topic == nil {
		return Plan{}, refuse(protocol.UnknownTopicID, "This server does not host this topic ID.")
	}
	command := &metadatapb.ReassignPartitions{Id: r.ID[:]}
	var seen []int32
	for _, one := range r.Partitions {
		partition, found := topic.Partition(one.Partition)
		returned := slices.ContainsFunc(one.Unreachable, func(id int32) bool {
			broker := tail.Broker(id)
			return p.available(id, broker) || broker != nil && broker.Epoch > r.Version
		})
		if !found || returned || !mayTruncate(topic, partition, one.Truncation) ||
			slices.Contains(seen, one.Partition) {
			continue
		}
		one.Skips = one.Skips && !keepsOffsets(topic, one)
		if next := reconfiguration(tail, partition, one); next != nil {
			command.Partitions = append(command.Partitions, next)
			seen = append(seen, one.Partition)
		}
	}
	if len(command.Partitions) == 0 {
		return Plan{Next: tail, Event: image.PartitionsReassigned{Topic: topic}}, nil
	}
	return finish(tail, &metadatapb.Command{Kind: &metadatapb.Command_ReassignPartitions{
		ReassignPartitions: command,
	}}, nil, false)
}

// mayTruncate reports whether the topic has been frozen ever since a truncation was planned. t may be nil.
func mayTruncate(topic *image.Topic, p image.Partition, t *image.Truncation) bool {
	return t == nil || topic.Copy.IsFrozen() && topic.Copy.Since == t.Since && image.CanTruncate(p)
}

// keepsOffsets reports whether a topic needs its end after a loss. A copy gets its lost records again, a
// standby waits for the end of a sealed topic, and the registry knows its emptied topic by the end.
func keepsOffsets(topic *image.Topic, r Reconfiguration) bool {
	isSealed := topic.Copy != nil && topic.Copy.Phase == image.Sealed
	return image.HasSource(topic) || isSealed && !r.Salvaged ||
		topic.Name == image.SchemasTopic && len(r.Seeds) == 0
}

// reconfiguration returns the part of the command for one partition, or nil if s is stale or changes
// nothing.
func reconfiguration(tail *image.Image, p image.Partition, s Reconfiguration) *metadatapb.Reassignment {
	if s.Group != p.Group || s.GivenUp != 0 && !slices.Contains(p.Replicas, s.GivenUp) {
		return nil
	}
	// The protobuf schema calls a Reconfiguration Succession, NewGroup Found, and Seeds Heirs.
	next := &metadatapb.Succession{Group: uint64(s.Group), Found: s.NewGroup, GivenUp: uint64(s.GivenUp)}
	for _, replica := range s.Lost {
		if slices.Contains(p.Removing, replica) && !slices.Contains(p.Lost, replica) {
			next.Lost = append(next.Lost, uint64(replica))
		}
	}
	changed := &metadatapb.Reassignment{Partition: p.Index, Succession: next}
	if !s.NewGroup {
		if len(next.GetLost()) == 0 && s.GivenUp == 0 {
			return nil
		}
		return changed
	}
	if s.Truncation != nil && !image.MaySeed(p, len(s.Seeds), true) {
		return nil
	}
	for _, seed := range s.Seeds {
		if !slices.Contains(p.Replicas, seed) || slices.Contains(s.Lost, seed) {
			return nil
		}
		next.Heirs = append(next.Heirs, uint64(seed))
	}
	next.Truncation = image.TruncationTo(s.Truncation)
	if next.Salvaged, next.Skips = s.Salvaged, s.Skips; s.Unclean {
		changed.Reason = image.UncleanReason
	}
	changed.Brokers = registeredOf(tail, image.BrokersOf(p.Target()))
	if len(changed.GetBrokers()) == 0 {
		return nil
	}
	return changed
}

// registeredOf returns the brokers that the image knows, in their order.
func registeredOf(tail *image.Image, brokers []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool { return tail.Broker(id) == nil })
}

func encodeForceReconfigure(r ForceReconfigure) *metadatapb.SucceedRequest {
	encoded := &metadatapb.SucceedRequest{Id: r.ID[:], Version: r.Version}
	for _, one := range r.Partitions {
		encoded.Partitions = append(encoded.Partitions, &metadatapb.PartitionSuccession{
			Partition: one.Partition, Silent: one.Unreachable, Unclean: one.Unclean,
			Succession: &metadatapb.Succession{
				Group: uint64(one.Group), Lost: numbersOf(one.Lost), Found: one.NewGroup, Heirs: numbersOf(one.Seeds),
				GivenUp: uint64(one.GivenUp), Salvaged: one.Salvaged, Skips: one.Skips,
				Truncation: image.TruncationTo(one.Truncation),
			},
		})
	}
	return encoded
}

func decodeForceReconfigure(encoded *metadatapb.SucceedRequest) (any, error) {
	id, err := decodeID(encoded.GetId())
	r := ForceReconfigure{ID: id, Version: encoded.GetVersion()}
	for _, one := range encoded.GetPartitions() {
		s := one.GetSuccession()
		r.Partitions = append(r.Partitions, Reconfiguration{
			Partition: one.GetPartition(), Group: wal.GroupID(s.GetGroup()), Unreachable: one.GetSilent(),
			Lost: replicasOf(s.GetLost()), NewGroup: s.GetFound(), Seeds: replicasOf(s.GetHeirs()),
			Unclean: one.GetUnclean(), GivenUp: image.ReplicaID(s.GetGivenUp()),
			Salvaged: s.GetSalvaged(), Skips: s.GetSkips(), Truncation: image.TruncationFrom(s.GetTruncation()),
		})
	}
	return r, err
}

func numbersOf(replicas []image.ReplicaID) (ids []uint64) {
	for _, replica := range replicas {
		ids = append(ids, uint64(replica))
	}
	return ids
}

func replicasOf(ids []uint64) (replicas []image.ReplicaID) {
	for _, id := range ids {
		replicas = append(replicas, image.ReplicaID(id))
	}
	return replicas
}
