package groupactor

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// consumerGroup adapts a KIP-848 consumer group to epochGroup. It is the only type that can be converted from
// and to a classic group while it has members.
type consumerGroup struct{ *consumer.Group }

var _ epochGroup = consumerGroup{}

var consumerKind = kind{
	begin: func(c *core, now time.Time, body any, at topics) (epochGroup, error) {
		group, err := c.converted(now, body.(*kmsg.ConsumerGroupHeartbeatRequest), at)
		return consumerGroup{group}, err
	},
	refused: func(_ any, err error) any { return consumer.Refused(err) },
	restore: func(c *core, values map[records.EpochGroupKey][]byte, now time.Time) (epochGroup, error) {
		group, err := consumer.Restore(c.id, values, c.consumerSettings(), now)
		return consumerGroup{group}, err
	},
}

// consumerGroup returns the KIP-848 consumer group, or nil if the group has another type.
func (c *core) consumerGroup() *consumer.Group {
	group, _ := c.epochBased.group.(consumerGroup)
	return group.Group
}

// Type implements epochGroup.
func (consumerGroup) Type() string { return "consumer" }

// StateName implements epochGroup.
func (g consumerGroup) StateName() string { return g.State().String() }

// Committers implements epochGroup.
func (g consumerGroup) Committers() committers { return g.Group }

// Tick implements epochGroup.
func (g consumerGroup) Tick(now time.Time, at topics) { g.Group.Tick(now, at) }

// Configure implements epochGroup.
func (g consumerGroup) Configure(settings *Settings, own map[string]string) {
	g.SetSettings(consumerSettings(settings, own))
}

// Answer implements epochGroup.
func (g consumerGroup) Answer(now time.Time, client classic.Client, body any, at topics) any {
	switch r := body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return g.Heartbeat(now, client, r, at)
	case *kmsg.JoinGroupRequest:
		return g.Join(now, client, r, at)
	case *kmsg.SyncGroupRequest:
		return g.Sync(now, r, at)
	case *kmsg.HeartbeatRequest:
		response := kmsg.NewPtrHeartbeatResponse()
		response.ErrorCode = int16(g.ClassicHeartbeat(now, r, at))
		return response
	case *kmsg.LeaveGroupRequest:
		return g.Leave(r, at)
	case DescribeConsumers:
		return g.Describe(at)
	}
	return nil
}

// consumerSettings returns the broker's settings for consumer groups, overridden by the group's own configs.
func consumerSettings(settings *Settings, configs map[string]string) *consumer.Settings {
	session, heartbeat := kafkaconfig.EffectiveGroup(configs)
	if session == 0 && heartbeat == 0 {
		return &settings.Consumer
	}
	own := settings.Consumer
	if session > 0 {
		own.Session = session
	}
	if heartbeat > 0 {
		own.Heartbeat = heartbeat
	}
	return &own
}

func (c *core) consumerSettings() *consumer.Settings {
	return consumerSettings(c.settings, c.settings.Image().GroupConfigs(c.id))
}

// converted returns the KIP-848 group that replaces a classic group, which must be empty or eligible for an
// online upgrade. Only a joining member triggers the conversion.
func (c *core) converted(now time.Time, r *kmsg.ConsumerGroupHeartbeatRequest, at topics,
) (*consumer.Group, error) {
	old, rules := c.classic, c.consumerSettings()
	refused := protocol.Errorf(protocol.GroupIDNotFound, "Group %s is not a consumer group.", c.id)
	switch {
	case c.isMovedMember(r.MemberEpoch):
		return nil, membership.Unknown(r.MemberID, c.id)
	case r.MemberEpoch != 0:
		return nil, refused
	case old.Size() == 0:
		return consumer.New(c.id, rules), nil
	case !rules.Migration.Upgrade || !old.Consumers() || old.Size() > rules.MaxSize:
		return nil, refused
	}
	group, err := consumer.Upgrade(c.id, old.Export(), rules, now, at)
	if err != nil {
		return nil, protocol.Errorf(protocol.GroupIDNotFound, "Group %s cannot be upgraded: %v.", c.id, err)
	}
	return group, nil
}

// maybeDowngrade converts a consumer group to a classic group after its last KIP-848 member has left.
func (c *core) maybeDowngrade(now time.Time) {
	old := c.consumerGroup()
	if old == nil || c.epochBased.onCommit != nil {
		return
	}
	down := old.Downgraded()
	if down == nil {
		return
	}
	c.collect()
	group, record := classic.Adopt(c.id, *down, &c.settings.Classic, now)
	c.epochBased.out = append(c.epochBased.out, records.GroupRecord(c.id, record))
	c.epochBased.onCommit = func(now time.Time) {
		c.epochBased.group, c.classic = nil, group
		group.Begin(now)
	}
}
