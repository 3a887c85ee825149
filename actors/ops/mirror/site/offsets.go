package site

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// Place names a partition.
type Place struct {
	Topic     string
	Partition int32
}

// String returns TOPIC-PARTITION.
func (p Place) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// Compare orders places by topic and partition.
func (p Place) Compare(other Place) int {
	return cmp.Or(cmp.Compare(p.Topic, other.Topic), cmp.Compare(p.Partition, other.Partition))
}

// Bound selects an offset of a partition.
type Bound int

// The bounds.
const (
	LogStart Bound = iota
	LastStable
	HighWatermark
)

// Offset is a bound of a partition.
type Offset struct {
	At   protocol.Offset
	Copy *partition.CopyDescription // with the HighWatermark of a Chronik partition
	Err  error
}

// Offsets has a bound of some partitions.
type Offsets map[Place]Offset

// Of returns the bound of a partition, which has an error if it is unknown.
func (o Offsets) Of(place Place) Offset {
	if offset, found := o[place]; found {
		return offset
	}
	return Offset{Err: errNotInResponse}
}

// ListOffsets returns the request for a bound of partitions. epochOf gives their current leader epochs, and
// may be nil.
func ListOffsets(places []Place, bound Bound, epochOf func(Place) int32) *kmsg.ListOffsetsRequest {
	const flexibleVersion = 6
	request, timestamp := requests.ListOffsets(requests.ReadUncommitted), int64(requests.LogEnd)
	switch request.Version = flexibleVersion; bound {
	case LastStable:
		request.IsolationLevel = requests.ReadCommitted
	case LogStart:
		timestamp = requests.LogStart
	}
	if bound == HighWatermark && epochOf == nil {
		admintag.CopyTag.Set(&request.UnknownTags, nil)
	}
	for _, place := range slices.SortedFunc(slices.Values(places), Place.Compare) {
		if asked := requests.AddListed(request, place.Topic, place.Partition, timestamp); epochOf != nil {
			asked.CurrentLeaderEpoch = epochOf(place)
		}
	}
	return request
}

// Add takes the outcome of a request for some partitions.
func (o Offsets) Add(places []Place, response *kmsg.ListOffsetsResponse, err error) {
	if err != nil {
		for _, place := range places {
			o[place] = Offset{Err: err}
		}
		return
	}
	for topic, p := range requests.Listed(response) {
		offset := Offset{At: protocol.Offset(p.Offset), Err: kafkaclient.ErrorOf(p.ErrorCode, nil)}
		if admintag.CopyTag.Read(&p.UnknownTags, &offset.Copy); offset.Err == nil && offset.At < 0 {
			offset.Err = errNotInResponse
		}
		o[Place{topic, p.Partition}] = offset
	}
}

// ByLeader returns the partitions of topics by the address of their leader, which is "" for none.
func ByLeader(topics []*Topic) map[string][]Place {
	led := map[string][]Place{}
	for _, topic := range topics {
		for index, leader := range topic.Leaders {
			led[leader] = append(led[leader], Place{topic.Name, int32(index)})
		}
	}
	return led
}

// Measure returns the step that puts a bound of all partitions of topics into found. It never fails.
func (s Source) Measure(topics []*Topic, bound Bound, found Offsets) steps.Step {
	led := ByLeader(topics)
	leaders := slices.Sorted(maps.Keys(led))
	return steps.Each(leaders, Parallel, func(c *kit.Context, leader string, done steps.Done) {
		s.MeasureAt(leader, led[leader], bound, found)(c, done)
	})
}

// MeasureAt is Measure for some partitions of one leader.
func (s Source) MeasureAt(leader string, places []Place, bound Bound, found Offsets) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		take := func(c *kit.Context, response *kmsg.ListOffsetsResponse, err error) {
			found.Add(places, response, err)
			done(c, nil)
		}
		if leader == "" {
			take(c, nil, ErrNoLeader)
			return
		}
		Send(c, s, kafkaclient.Call{Address: leader, Request: ListOffsets(places, bound, nil)}, take)
	}
}

// PlacesOf returns all partitions of topics of this cluster.
func PlacesOf(topics ...*image.Topic) (places []Place) {
	for _, topic := range topics {
		for index := range topic.Partitions {
			places = append(places, Place{topic.Name, int32(index)})
		}
	}
	return places
}

// byLeader returns partitions of this cluster by the node that leads them, which is below 0 for none.
func (l Local) byLeader(places []Place) map[int32][]Place {
	current, led := l.Image(), map[int32][]Place{}
	for _, place := range places {
		topic, leader := current.Topic(place.Topic), partition.NoLeader
		if _, exists := topic.Partition(place.Partition); exists {
			leader = l.leader(topic, place.Partition)
		}
		led[leader] = append(led[leader], place)
	}
	return led
}

// Measure returns the step that puts the high watermarks of partitions into found. It never fails.
func (l Local) Measure(places []Place, found Offsets) steps.Step {
	led := l.byLeader(places)
	nodes := slices.Sorted(maps.Keys(led))
	return steps.Each(nodes, Parallel, func(c *kit.Context, node int32, done steps.Done) {
		request := ListOffsets(led[node], HighWatermark, nil)
		AskBroker(c, l, node, request, func(c *kit.Context, response *kmsg.ListOffsetsResponse, err error) {
			found.Add(led[node], response, err)
			done(c, nil)
		})
	})
}
