package image

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/storage/wal"
)

// ErrConflict is wrapped by the error of a Rejected event: the command conflicts with the image. Commands
// are validated before they are proposed, so it indicates that one was proposed without validation.
var ErrConflict = errors.New("command does not fit the metadata")

// Apply returns the image after a command and what the command changed. A command that does not fit
// gives a Rejected event and an image that differs in its version only.
func (i *Image) Apply(command *metadatapb.Command) (*Image, Event) {
	next := *i
	next.version++
	next.format = max(next.format, command.GetFormat())
	event, err := next.apply(command)
	if err != nil {
		rejected := *i
		rejected.version++
		return &rejected, Rejected{Err: err}
	}
	return &next, event
}

// apply changes a shallow copy in place. It may replace the values that the copy refers to, and never writes
// to them.
func (i *Image) apply(command *metadatapb.Command) (Event, error) {
	switch kind := command.GetKind().(type) {
	case *metadatapb.Command_FormCluster:
		return i.formCluster(kind.FormCluster)
	case *metadatapb.Command_RegisterBroker:
		return i.registerBroker(kind.RegisterBroker)
	case *metadatapb.Command_UnregisterBroker:
		return i.unregisterBroker(kind.UnregisterBroker)
	case *metadatapb.Command_CreateTopic:
		return i.createTopic(kind.CreateTopic)
	case *metadatapb.Command_DeleteTopic:
		return i.deleteTopic(kind.DeleteTopic)
	case *metadatapb.Command_CreatePartitions:
		return i.createPartitions(kind.CreatePartitions)
	case *metadatapb.Command_AlterConfig:
		return i.alterConfig(kind.AlterConfig)
	case *metadatapb.Command_AllocateProducerIds:
		return i.allocateProducerIDs(kind.AllocateProducerIds)
	case *metadatapb.Command_UpdateFeatures:
		return i.updateFeatures(kind.UpdateFeatures)
	case *metadatapb.Command_AlterAcls:
		return i.alterACLs(kind.AlterAcls)
	case *metadatapb.Command_AlterMembers:
		return i.alterMembers(kind.AlterMembers)
	case *metadatapb.Command_ReassignPartitions:
		return i.reassignPartitions(kind.ReassignPartitions)
	case *metadatapb.Command_CompleteReassignment:
		return i.completeReassignment(kind.CompleteReassignment)
	case *metadatapb.Command_SeatWitnesses:
		return i.assignWitnesses(kind.SeatWitnesses)
	case *metadatapb.Command_AlterCredential:
		return i.alterCredential(kind.AlterCredential)
	case *metadatapb.Command_AlterQuota:
		return i.alterQuota(kind.AlterQuota)
	case *metadatapb.Command_AlterTokens:
		return i.alterTokens(kind.AlterTokens)
	case *metadatapb.Command_AlterPlacement:
		return i.alterPlacement(kind.AlterPlacement)
	case *metadatapb.Command_ExpectBroker:
		return i.expectBroker(kind.ExpectBroker.GetBroker())
	}
	return nil, conflict("unknown kind of command %T", command.GetKind())
}

func conflict(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrConflict, fmt.Sprintf(format, args...))
}

func (i *Image) formCluster(c *metadatapb.FormCluster) (Event, error) {
	if c.GetClusterId() == "" {
		return nil, conflict("empty cluster id")
	}
	if i.clusterID != "" {
		return nil, conflict("cluster %s has been formed already", i.clusterID)
	}
	i.clusterID = c.GetClusterId()
	i.features = maps.Clone(c.GetFeatures())
	maps.DeleteFunc(i.features, func(_ string, level int32) bool { return level == 0 })
	i.initialVoters = slices.Compact(slices.Sorted(slices.Values(c.GetFounders())))
	i.secret = c.GetSecret()
	for _, one := range c.GetCredentials() {
		if err := i.setCredential(CredentialFrom(one)); err != nil {
			return nil, err
		}
	}
	if _, err := i.alterACLs(&metadatapb.AlterAcls{Add: c.GetAcls()}); err != nil {
		return nil, err
	}
	return ClusterFormed{ClusterID: i.clusterID}, nil
}

func (i *Image) alterConfig(c *metadatapb.AlterConfig) (Event, error) {
	if c.GetGroup() != "" {
		return i.alterGroupConfig(c)
	}
	if c.GetClientMetrics() != "" {
		return i.alterClientMetrics(c)
	}
	switch c.GetResource() {
	case metadatapb.Resource_RESOURCE_TOPIC:
		return i.alterTopicConfig(c)
	case metadatapb.Resource_RESOURCE_BROKER:
		return i.alterBrokerConfig(c)
	}
	return nil, conflict("unknown kind of resource %d", c.GetResource())
}

func (i *Image) alterGroupConfig(c *metadatapb.AlterConfig) (Event, error) {
	i.putGroupConfigs(c.GetGroup(), altered(i.GroupConfigs(c.GetGroup()), c))
	return GroupConfigured{Group: c.GetGroup()}, nil
}

// putGroupConfigs replaces the configs of a group. nil removes them.
func (i *Image) putGroupConfigs(group string, configs Configs) {
	recharge(&i.configFootprints.groups, i.GroupConfigs(group).footprint(group), configs.footprint(group))
	if configs != nil {
		i.groupConfigs = i.groupConfigs.Set(group, configs)
	} else {
		i.groupConfigs = i.groupConfigs.Delete(group)
	}
}

func (i *Image) alterBrokerConfig(c *metadatapb.AlterConfig) (Event, error) {
	if c.GetName() == "" {
		i.defaults = altered(i.defaults, c)
		return BrokerConfigured{Default: true}, nil
	}
	broker, err := strconv.ParseInt(c.GetName(), 10, 32)
	if err != nil || broker < 0 {
		return nil, conflict("broker %q", c.GetName())
	}
	if int32(broker) == LossBroker {
		i.alterLosses(c.GetSet())
		return BrokerConfigured{Broker: LossBroker}, nil
	}
	if int32(broker) == TenantBroker {
		if err := i.alterTenants(c.GetSet(), c.GetRemove()); err != nil {
			return nil, err
		}
	}
	configs := altered(i.brokerConfigs[int32(broker)], c)
	if configs == nil {
		i.brokerConfigs = without(i.brokerConfigs, int32(broker))
	} else {
		i.brokerConfigs = with(i.brokerConfigs, int32(broker), configs)
	}
	return BrokerConfigured{Broker: int32(broker)}, nil
}

func (i *Image) allocateProducerIDs(c *metadatapb.AllocateProducerIds) (Event, error) {
	count := int64(c.GetCount())
	if count <= 0 || i.nextProducerID > math.MaxInt64-count {
		return nil, conflict("%d producer ids from %d", count, i.nextProducerID)
	}
	first := i.nextProducerID
	i.nextProducerID += count
	for range min(c.GetSkippedGroups()/SkippedGroups, maxCountedLosses) {
		i.groupSkips = append(slices.Clip(i.groupSkips), uint64(i.nextGroup))
		i.nextGroup += SkippedGroups
	}
	return ProducerIDsAllocated{Broker: c.GetBroker(), First: first, Count: count}, nil
}

func (i *Image) updateFeatures(c *metadatapb.UpdateFeatures) (Event, error) {
	levels := map[string]int32{}
	for _, one := range c.GetFeatures() {
		if one.GetName() == "" || one.GetLevel() < 0 {
			return nil, conflict("feature %q at level %d", one.GetName(), one.GetLevel())
		}
		levels[one.GetName()] = one.GetLevel()
	}
	for name, level := range levels {
		if level == 0 {
			i.features = without(i.features, name)
		} else {
			i.features = with(i.features, name, level)
		}
	}
	return FeaturesUpdated{Levels: levels}, nil
}

// takeGroup allocates the next Raft group id.
func (i *Image) takeGroup() wal.GroupID {
	group := i.nextGroup
	i.nextGroup++
	return group
}

// altered returns the configs after a command, nil when none are left.
func altered(configs Configs, c *metadatapb.AlterConfig) Configs {
	next := make(Configs, len(configs)+len(c.GetSet()))
	maps.Copy(next, configs)
	maps.Copy(next, c.GetSet())
	for _, name := range c.GetRemove() {
		delete(next, name)
	}
	if len(next) == 0 {
		return nil
	}
	return next
}

// with returns a copy of a small map with one more entry.
func with[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	next := make(map[K]V, len(m)+1)
	maps.Copy(next, m)
	next[key] = value
	return next
}

// without returns a copy of a small map with one entry less, nil when none is left.
func without[K comparable, V any](m map[K]V, key K) map[K]V {
	next := maps.Clone(m)
	delete(next, key)
	if len(next) == 0 {
		return nil
	}
	return next
}
