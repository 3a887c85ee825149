package kafkaconfig

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Names of the configs of streams groups. A broker config of the same name with "group." before it is the
// default of each.
const (
	StreamsSession   = "streams.session.timeout.ms"
	StreamsHeartbeat = "streams.heartbeat.interval.ms"
	StreamsInterval  = "streams.assignment.interval.ms"
	StreamsDelay     = "streams.initial.rebalance.delay.ms"
	StreamsStandbys  = "streams.num.standby.replicas"
	StreamsWarmups   = "streams.num.warmup.replicas"
	StreamsOffsets   = "streams.task.offset.interval.ms"
	StreamsLag       = "streams.acceptable.recovery.lag"
	StreamsTags      = "streams.rack.aware.assignment.tags"
)

// StreamsMaxSize is the broker config that bounds the members of a streams group.
const StreamsMaxSize = "group.streams.max.size"

// streamsNumber defines a numeric streams group config and the broker configs, if any, that bound it.
type streamsNumber struct {
	name      string
	standard  int64
	low, high streamsBound
	least     int64 // the smallest valid value
	hidden    bool  // Kafka does not describe the broker configs
	doc       string
}

type streamsBound struct {
	name     string
	standard int64
}

var streamsNumbers = []streamsNumber{
	{
		StreamsSession, 45000, streamsBound{"group.streams.min.session.timeout.ms", 45000},
		streamsBound{"group.streams.max.session.timeout.ms", 60000}, 1, false,
		"A member of a streams group that sends nothing for this long is removed.",
	},
	{
		StreamsHeartbeat, 5000, streamsBound{"group.streams.min.heartbeat.interval.ms", 5000},
		streamsBound{"group.streams.max.heartbeat.interval.ms", 15000}, 1, false,
		"How often members of streams groups are told to send heartbeats.",
	},
	{
		StreamsInterval, 1000, streamsBound{"group.streams.min.assignment.interval.ms", 0},
		streamsBound{"group.streams.max.assignment.interval.ms", 15000}, 0, false,
		"Shortest time between two assignments of a streams group.",
	},
	{
		StreamsDelay, 3000, streamsBound{}, streamsBound{}, 0, false,
		"How long the first assignment of a streams group waits for further members.",
	},
	{
		StreamsStandbys, 0, streamsBound{}, streamsBound{"group.streams.max.standby.replicas", 2}, 0, false,
		"Number of standby replicas of each task.",
	},
	{
		StreamsWarmups, 2, streamsBound{}, streamsBound{"group.streams.max.warmup.replicas", 20}, 0, true,
		"Most warmup replicas at a time. With 0, tasks move without warming up.",
	},
	{
		StreamsOffsets, 60000, streamsBound{"group.streams.min.task.offset.interval.ms", 15000}, streamsBound{}, 1,
		true,
		"How often members report the changelog offsets of their tasks.",
	},
	{
		StreamsLag, 10000, streamsBound{}, streamsBound{}, 0, true,
		"How many records a replica may lag when its task becomes active there.",
	},
}

func streamsBounds() []groupBound {
	var bounds []groupBound
	for i := range streamsNumbers {
		n := &streamsNumbers[i]
		bounds = append(bounds, groupBound{n.name, n.low.name, n.high.name})
	}
	return bounds
}

// streamsBrokers returns the broker configs for streams groups.
func streamsBrokers() []Definition {
	definitions := []Definition{
		{
			Name: StreamsMaxSize, Type: Int, Default: "2147483647", Dynamic: true, accept: atLeast(1),
			Doc: "Most members in a streams group.",
		},
		{
			Name: "group.streams.assignors", Type: List, Default: "sticky", Effect: Fixed,
			Doc: "How the tasks of a streams group are divided.",
		},
		{
			Name: "group." + StreamsTags, Type: List, Default: "", Dynamic: true,
			Doc: "Keys of client tags by which the replicas of tasks are spread. Groups can have others.",
		},
	}
	for i := range streamsNumbers {
		n := &streamsNumbers[i]
		add := func(name string, value int64, doc string) {
			if name != "" {
				definitions = append(definitions, Definition{
					Name: name, Type: n.kind(), Default: strconv.FormatInt(value, 10), Dynamic: true,
					accept: atLeast(n.least), Doc: doc, Hidden: n.hidden,
				})
			}
		}
		add("group."+n.name, n.standard, n.doc+" Groups can have another value.")
		add(n.low.name, n.low.standard, "Smallest "+n.name+" that a group may be configured with.")
		add(n.high.name, n.high.standard, "Largest "+n.name+" that a group may be configured with.")
	}
	return definitions
}

func (n *streamsNumber) kind() Type {
	if n.name == StreamsLag {
		return Long
	}
	return Int
}

// streamsGroups returns the group configs for streams groups.
func streamsGroups() []Definition {
	definitions := []Definition{
		{
			Name: "streams.assignor.offload.enable", Type: Boolean, Default: "true", Effect: Inert,
			Doc: "Whether assignments are computed in the background. Here they never delay other groups.",
		},
		{
			Name: "streams.assignor.name", Type: String, Default: "sticky", Effect: Fixed, accept: oneOf("sticky"),
			Doc: "How the tasks of the group are divided.",
		},
		{
			Name: StreamsTags, Type: List, Default: "", Synonyms: []Synonym{{Name: "group." + StreamsTags}},
			Doc: "Keys of client tags by which the replicas of tasks are spread.",
		},
	}
	for i := range streamsNumbers {
		n := &streamsNumbers[i]
		definitions = append(definitions, Definition{
			Name: n.name, Type: n.kind(), Default: strconv.FormatInt(n.standard, 10), accept: atLeast(n.least),
			Synonyms: []Synonym{{Name: "group." + n.name}}, Doc: n.doc,
		})
	}
	return definitions
}

// Streams has the values of all configs of a streams group on a broker.
type Streams struct {
	Session, Heartbeat, Interval, Delay, Offsets time.Duration
	MaxSize, Standbys, Warmups                   int
	Lag                                          int64
	Tags                                         []string
}

// StreamsOf returns the configs of a streams group as they are on a broker; own are those of the image for
// the group. It looks up many values: keep them until the image has another version.
func StreamsOf(i *image.Image, broker int32, own map[string]string) Streams {
	l := LayersOf(i, broker, nil, nil)
	l.Group = own
	millis := func(name string) time.Duration { return time.Duration(l.groupInt(name)) * time.Millisecond }
	tags := strings.FieldsFunc(l.groupValue(StreamsTags), func(r rune) bool { return r == ',' || r == ' ' })
	slices.Sort(tags)
	return Streams{
		Session: millis(StreamsSession), Heartbeat: millis(StreamsHeartbeat), Interval: millis(StreamsInterval),
		Delay: millis(StreamsDelay), Offsets: millis(StreamsOffsets), MaxSize: int(l.BrokerInt(StreamsMaxSize)),
		Standbys: int(l.groupInt(StreamsStandbys)), Warmups: int(l.groupInt(StreamsWarmups)),
		Lag: l.groupInt(StreamsLag), Tags: slices.Compact(tags),
	}
}
