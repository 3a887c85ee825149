package image

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/storage/wal"
)

// This file applies the forced reconfiguration of an unclean recovery. When a Raft group has permanently
// lost its quorum, the partition gets a new group. The new group id was never used, so messages from lost
// replicas cannot reach the group if they come back after all.
//
// The image knows neither the voters nor the ends of their logs, so it decides nothing. The node that
// collected the replica states (actors/partition/replicamanager/unclean_recovery.go) names the seed replicas,
// which become the initial voters of the new group; the stored command calls them heirs. Every image applies
// that choice unless it is stale, because the partition has another group by now or a seed has lost its disk.
//
// Each seed adopts its own log of the former group, including entries that it did not know to be committed:
// they may have been acknowledged to producers. All other replicas join as in any reassignment, and
// replicate the log from the leader.

// maxSeeds bounds the seed replicas. With two, an election needs both votes. With more, a quorum could
// elect a seed whose log is behind another seed's.
const maxSeeds = 2

// MaySeed reports whether so many replicas can begin the next group of a partition. After a truncation all
// voters can, since each of their quorums has what the former group has committed.
func MaySeed(p Partition, seeds int, truncates bool) bool {
	return seeds <= maxSeeds || truncates && seeds == len(p.Replicas) && !p.Reassigning() && p.Witness == 0
}

// reconfigured returns p after a forced reconfiguration, which replaces its group, records lost replicas, or
// gives the replica of a failed disk a new id.
func (i *Image) reconfigured(p Partition, c *metadatapb.Reassignment) (Partition, error) {
	s := c.GetSuccession()
	lost, seeds := idsFrom(s.GetLost()), idsFrom(s.GetHeirs())
	switch {
	case wal.GroupID(s.GetGroup()) != p.Group:
		return p, conflict("partition %d has the group %d, not %d", p.Index, p.Group, s.GetGroup())
	case len(subtract(lost, p.Removing)) > 0:
		return p, conflict("of the replicas %x that are lost, some do not leave partition %d", lost, p.Index)
	case len(subtract(seeds, subtract(p.Replicas, lost))) > 0 || twice(seeds),
		!MaySeed(p, len(seeds), s.GetTruncation() != nil):
		return p, conflict("replicas %x cannot go on with partition %d", seeds, p.Index)
	}
	if s.GetFound() {
		if s.GetSkips() || s.GetSalvaged() {
			p.Former = slices.Concat(i.takeForgottenGroups(p.Group), p.Former)
		}
		next, err := i.withNewGroup(p, BrokersOf(seeds), c.GetBrokers())
		if next.Skips = s.GetSkips(); s.GetTruncation() != nil {
			next.noteTruncation(p, s.GetTruncation())
		}
		return next, err
	}
	if len(seeds) > 0 || len(c.GetBrokers()) > 0 {
		return p, conflict("seeds of group %d, which stays", p.Group)
	}
	p.Lost = slices.Concat(p.Lost, subtract(lost, p.Lost))
	if old := ReplicaID(s.GetGivenUp()); old != 0 {
		broker := i.brokers[old.Broker()]
		if broker == nil || !slices.Contains(p.Replicas, old) {
			return p, conflict("partition %d has no replica %x to give up", p.Index, old)
		}
		err := p.renew(old, broker)
		return p, err
	}
	return p, nil
}

// withNewGroup returns p with a new Raft group that is seeded by the logs on the brokers in begin, and is
// being reassigned to brokers. If begin is empty, the group starts with an empty log.
func (i *Image) withNewGroup(p Partition, begin, brokers []int32) (Partition, error) {
	if len(brokers) == 0 {
		return p, conflict("partition %d without replicas", p.Index)
	}
	if len(begin) == 0 {
		begin = brokers[:1]
	}
	initialVoters, err := i.replicasOf(begin)
	if err != nil {
		return p, err
	}
	former := slices.Concat([]wal.GroupID{p.Group}, p.Former)
	next := Partition{
		Index: p.Index, Group: i.takeGroup(), Founders: initialVoters, Replicas: initialVoters, NextAddition: 1,
		Former: former[:min(len(former), maxFormer)], BaseTerm: p.BaseTerm, Truncation: p.Truncation,
	}
	return i.reassigned(next, brokers, nil)
}
