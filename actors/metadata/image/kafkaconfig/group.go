package kafkaconfig

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// Names of the group configs.
const (
	GroupHeartbeat = "consumer.heartbeat.interval.ms"
	GroupSession   = "consumer.session.timeout.ms"
)

// Group holds the group configs of Kafka 4.4 that are about consumers, share groups and streams groups.
var Group = newTable(slices.Concat(shareGroups(), streamsGroups(), []Definition{
	{
		Name: GroupHeartbeat, Type: Int, Default: "5000", accept: atLeast(1),
		Synonyms: []Synonym{{Name: ConsumerHeartbeat}},
		Doc:      "How often members of the KIP-848 protocol are told to send heartbeats.",
	},
	{
		Name: GroupSession, Type: Int, Default: "45000", accept: atLeast(1),
		Synonyms: []Synonym{{Name: ConsumerSession}},
		Doc:      "A member of the KIP-848 protocol that sends nothing for this long is removed.",
	},
	{
		Name: "consumer.assignment.interval.ms", Type: Int, Default: "0", Effect: Fixed, accept: atLeast(0),
		Doc: "Shortest time between two assignments of a group: here each change is followed by one at once.",
	},
	{
		Name: "consumer.assignor.offload.enable", Type: Boolean, Default: "true", Effect: Inert,
		Doc: "Whether assignments are computed in the background. Here they never delay other groups.",
	},
}))

// forGroups returns the broker configs for share groups and streams groups.
func forGroups() []Definition { return slices.Concat(shareBrokers(), streamsBrokers()) }

// groupBound names a group config and the broker configs with its minimum and maximum, which may be empty.
type groupBound struct{ name, low, high string }

var groupBounds = slices.Concat(shareBounds(), streamsBounds(), []groupBound{
	{GroupHeartbeat, ConsumerMinHeartbeat, ConsumerMaxHeartbeat},
	{GroupSession, ConsumerMinSession, ConsumerMaxSession},
})

// ValidateGroup checks all configs that a consumer group would have on top of the broker's, as ValidateTopic
// does. The error is a *protocol.Error with INVALID_CONFIG.
func ValidateGroup(configs, has map[string]string, broker Layers) error {
	for _, name := range changed(configs, has) {
		definition := Group.Lookup(name)
		if definition == nil {
			return protocol.Errorf(protocol.InvalidConfig, "Unknown group config name: %s", name)
		}
		if reason := definition.Check(configs[name]); reason != "" {
			return &protocol.Error{Code: protocol.InvalidConfig, Message: reason}
		}
	}
	if len(configs) == 0 {
		return nil
	}
	broker.Group = configs
	for _, one := range groupBounds {
		if _, set := configs[one.name]; !set {
			continue // values of the broker were checked there
		}
		value := broker.groupInt(one.name)
		if one.low != "" && value < broker.BrokerInt(one.low) {
			return protocol.Errorf(protocol.InvalidConfig, "%s must be greater than or equal to %s",
				one.name, one.low)
		}
		if one.high != "" && value > broker.BrokerInt(one.high) {
			return protocol.Errorf(protocol.InvalidConfig, "%s must be less than or equal to %s",
				one.name, one.high)
		}
	}
	for _, one := range []struct{ session, heartbeat string }{
		{GroupSession, GroupHeartbeat}, {ShareSession, ShareHeartbeat}, {StreamsSession, StreamsHeartbeat},
	} {
		if broker.groupInt(one.session) <= broker.groupInt(one.heartbeat) {
			return protocol.Errorf(protocol.InvalidConfig, "%s must be greater than %s",
				one.session, one.heartbeat)
		}
	}
	return nil
}

// EffectiveGroup returns the group's own configs, 0 for those that are not set.
func EffectiveGroup(configs map[string]string) (session, heartbeat time.Duration) {
	own := Layers{Group: configs}
	of := func(name string) time.Duration {
		if _, set := configs[name]; !set {
			return 0
		}
		return time.Duration(own.groupInt(name)) * time.Millisecond
	}
	return of(GroupSession), of(GroupHeartbeat)
}
