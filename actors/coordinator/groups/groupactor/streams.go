package groupactor

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// streamsGroup adapts a streams group (KIP-1071) to epochGroup.
type streamsGroup struct{ *streams.Group }

var _ epochGroup = streamsGroup{}

var streamsKind = kind{
	begin: func(c *core, _ time.Time, body any, _ topics) (epochGroup, error) {
		r := body.(*kmsg.StreamsGroupHeartbeatRequest)
		if c.isMovedMember(r.MemberEpoch) {
			return nil, membership.Unknown(r.MemberID, c.id)
		}
		if r.MemberEpoch != 0 || c.classic.Size() > 0 {
			return nil, protocol.Errorf(protocol.GroupIDNotFound, "Group %s is not a streams group.", c.id)
		}
		rules := streamsSettings(c.settings, c.settings.Image().GroupConfigs(c.id))
		return streamsGroup{streams.New(c.id, rules)}, nil
	},
	refused: func(_ any, err error) any { return streams.Refused(err) },
	restore: func(c *core, values map[records.EpochGroupKey][]byte, now time.Time) (epochGroup, error) {
		rules := streamsSettings(c.settings, c.settings.Image().GroupConfigs(c.id))
		group, err := streams.Restore(c.id, values, rules, now)
		return streamsGroup{group}, err
	},
}

// Type implements epochGroup.
func (streamsGroup) Type() string { return "streams" }

// StateName implements epochGroup.
func (g streamsGroup) StateName() string { return g.State().String() }

// Committers implements epochGroup.
func (g streamsGroup) Committers() committers { return g.Group }

// Tick implements epochGroup.
func (g streamsGroup) Tick(now time.Time, at topics) { g.Group.Tick(now, at) }

// Configure implements epochGroup.
func (g streamsGroup) Configure(settings *Settings, own map[string]string) {
	g.SetSettings(streamsSettings(settings, own))
}

// Answer implements epochGroup.
func (g streamsGroup) Answer(now time.Time, client classic.Client, body any, at topics) any {
	switch r := body.(type) {
	case *kmsg.StreamsGroupHeartbeatRequest:
		return g.Heartbeat(now, client, r, at)
	case streams.Describe:
		return g.Describe(at)
	}
	return nil
}

// streamsSettings returns the broker's settings for streams groups, overridden by the group's own configs.
func streamsSettings(settings *Settings, own map[string]string) *streams.Settings {
	configs := kafkaconfig.StreamsOf(settings.Image(), settings.NodeID, own)
	return &streams.Settings{
		Session: configs.Session, Heartbeat: configs.Heartbeat, Delay: configs.Delay, Interval: configs.Interval,
		OffsetsEvery: configs.Offsets, MaxSize: configs.MaxSize, Standbys: configs.Standbys, Tags: configs.Tags,
		Warmups: configs.Warmups, AcceptableLag: configs.Lag,
	}
}
