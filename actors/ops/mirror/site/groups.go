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
	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// Group is a consumer group or a share group of one cluster.
type Group struct {
	Name       string
	Share      bool
	HasMembers bool
	Offsets    map[Place]Committed // the start offsets of a share group
	Unstable   []Place             // whose offsets are unknown, since a transaction is about to change them
	Err        error               // why the offsets are unknown

	coordinator string // its address in the source
	node        int32  // its id in this cluster
}

// Committed is a committed offset.
type Committed struct {
	Offset   int64
	Epoch    int32
	Metadata string
	Finished finished.Ranges // after the start offset of a share group, if they were asked for
}

// Done returns the offsets that a share group does not deliver: the finished ones, and all before its start.
func (c Committed) Done() finished.Ranges {
	return finished.Of(append(c.Finished.List(), finished.Range{End: c.Offset})...)
}

// Groups has groups by their names.
type Groups map[string]*Group

// Known returns the finished ranges of the groups. The result is not nil.
func (g Groups) Known() requests.Known {
	known := requests.Known{}
	for name, group := range g {
		for place, committed := range group.Offsets {
			known.Add(name, place.Topic, place.Partition, committed.Finished)
		}
	}
	return known
}

// The versions of requests to the brokers of this cluster.
const (
	listGroupsVersion      = 5
	findCoordinatorVersion = 3
)

func (g Groups) addListed(response *kmsg.ListGroupsResponse, err error, address string, node int32) error {
	if err != nil {
		return err
	}
	for _, listed := range response.Groups {
		g[listed.Group] = &Group{
			Name: listed.Group, Share: listed.GroupType == "share", coordinator: address, node: node,
			HasMembers: !slices.Contains([]string{"", "Empty", "Dead"}, listed.GroupState),
		}
	}
	return kafkaclient.ErrorOf(response.ErrorCode, nil)
}

// List returns the step that adds the groups of some brokers to found. After an error, found has the others.
func (s Source) List(brokers []string, found Groups) steps.Step {
	return steps.Each(brokers, Parallel, func(c *kit.Context, address string, done steps.Done) {
		call := kafkaclient.Call{Address: address, Request: kmsg.NewPtrListGroupsRequest()}
		Send(c, s, call, func(c *kit.Context, response *kmsg.ListGroupsResponse, err error) {
			done(c, found.addListed(response, err, address, 0))
		})
	})
}

// Find is the step that looks up the coordinator of a group which no broker has listed. It never fails.
func (s Source) Find(c *kit.Context, group *Group, done steps.Done) {
	call := kafkaclient.Call{Request: &kmsg.FindCoordinatorRequest{CoordinatorKey: group.Name}}
	Send(c, s, call, func(c *kit.Context, response *kmsg.FindCoordinatorResponse, err error) {
		if group.Err = err; err == nil {
			group.Err = kafkaclient.ErrorOf(response.ErrorCode, nil)
			group.coordinator = kafkaclient.AddressOf(response.Host, response.Port)
		}
		done(c, nil)
	})
}

// batches splits the groups without an error into those that one request can ask for.
func (g Groups) batches() (all [][]*Group) {
	type target struct {
		coordinator string
		node        int32
		share       bool
	}
	open := map[target]int{}
	for _, name := range slices.Sorted(maps.Keys(g)) {
		group := g[name]
		if group.Err != nil {
			continue
		}
		to := target{group.coordinator, group.node, group.Share}
		if at, found := open[to]; !found || len(all[at]) == PerRequest {
			open[to], all = len(all), append(all, nil)
		}
		all[open[to]] = append(all[open[to]], group)
	}
	return all
}

func offsetsRequest(batch []*Group, stable bool, known requests.Known) kmsg.Request {
	var names []string
	for _, group := range batch {
		names = append(names, group.Name)
	}
	return known.FetchOffsets(batch[0].Share, stable, names...)
}

// takeOffsets fills in the groups of a batch from the outcome of its request.
func (g Groups) takeOffsets(batch []*Group, known requests.Known, response kmsg.Response, err error) {
	for _, group := range batch {
		group.Offsets, group.Err = map[Place]Committed{}, cmp.Or(err, errNotInResponse)
	}
	for _, answer := range known.FetchedOffsets(response, batch[0].Name) {
		group := g[answer.Group]
		if group == nil || group.Offsets == nil {
			continue
		}
		// A group that does not exist has no offsets.
		if group.Err = nil; protocol.Code(answer.ErrorCode) != protocol.GroupIDNotFound {
			group.Err = kafkaclient.ErrorOf(answer.ErrorCode, nil)
		}
		for _, p := range answer.Offsets {
			group.add(p)
		}
	}
}

func (g *Group) add(p requests.GroupOffset) {
	place := Place{p.Topic.Name, p.Partition}
	if protocol.Code(p.ErrorCode) == protocol.UnstableOffsetCommit {
		g.Unstable = append(g.Unstable, place)
		return
	}
	g.Err = cmp.Or(g.Err, kafkaclient.ErrorOf(p.ErrorCode, nil))
	if p.ErrorCode == 0 && p.Offset >= 0 {
		g.Offsets[place] = Committed{p.Offset, p.LeaderEpoch, *cmp.Or(p.Metadata, new("")), p.Finished}
	}
}

// Fetch returns the step that fills in the offsets of groups, or their errors. It never fails. With
// stable, it also finds Group.Unstable, except before Kafka 2.5. Unless known is nil, it also finds
// Committed.Finished.
func (s Source) Fetch(groups Groups, stable bool, known requests.Known) steps.Step {
	return steps.Each(groups.batches(), Parallel, func(c *kit.Context, batch []*Group, done steps.Done) {
		call := kafkaclient.Call{Address: batch[0].coordinator, Request: offsetsRequest(batch, stable, known)}
		if !batch[0].Share {
			call.Lowest, call.Highest = 8, requests.OffsetFetchVersion
		}
		Send(c, s, call, func(c *kit.Context, response kmsg.Response, err error) {
			if protocol.CodeOf(err) == protocol.UnsupportedVersion && !batch[0].Share {
				s.fetchSingly(groups, batch, stable)(c, done)
				return
			}
			groups.takeOffsets(batch, known, response, err)
			done(c, nil)
		})
	})
}

// fetchSingly is for Kafka before 3.0, whose request has one group.
func (s Source) fetchSingly(groups Groups, batch []*Group, stable bool) steps.Step {
	return steps.Each(batch, Parallel, func(c *kit.Context, group *Group, done steps.Done) {
		request := &kmsg.OffsetFetchRequest{Group: group.Name, RequireStable: stable}
		call := kafkaclient.Call{Address: group.coordinator, Request: request, Lowest: 5, Highest: 7}
		Send(c, s, call, func(c *kit.Context, response kmsg.Response, err error) {
			groups.takeOffsets([]*Group{group}, nil, response, err)
			done(c, nil)
		})
	})
}

// Groups returns the step that puts the groups of this cluster into found, with their offsets. Unless known
// is nil, it also finds Committed.Finished.
func (l Local) Groups(found Groups, known requests.Known) steps.Step {
	leaders := map[int32]bool{}
	if topic := l.Image().Topic(image.OffsetsTopic); topic != nil {
		for index := range topic.Partitions {
			leaders[l.leader(topic, int32(index))] = true
		}
	}
	list := func(c *kit.Context, node int32, done steps.Done) {
		request := &kmsg.ListGroupsRequest{Version: listGroupsVersion}
		AskBroker(c, l, node, request, func(c *kit.Context, response *kmsg.ListGroupsResponse, err error) {
			if err = found.addListed(response, err, "", node); err != nil {
				err = fmt.Errorf("a group coordinator of this cluster: %w", err)
			}
			done(c, err)
		})
	}
	fetch := func(c *kit.Context, batch []*Group, done steps.Done) {
		request := offsetsRequest(batch, false, known)
		AskBroker(c, l, batch[0].node, request, func(c *kit.Context, r kmsg.Response, err error) {
			found.takeOffsets(batch, known, r, err)
			done(c, nil)
		})
	}
	return steps.InOrder(
		steps.Each(slices.Sorted(maps.Keys(leaders)), Parallel, list),
		func(c *kit.Context, done steps.Done) { steps.Each(found.batches(), Parallel, fetch)(c, done) },
	)
}

// AskCoordinator sends a request to the coordinator of a group in this cluster. If none is known, it asks for
// one as a client does, which also creates the topic of the offsets.
func (l Local) AskCoordinator(c *kit.Context, group string, request kmsg.Request,
	then func(*kit.Context, kmsg.Response, error),
) {
	if known := l.Coordinator(image.OffsetsTopic, group); known >= 0 {
		AskBroker(c, l, known, request, then)
		return
	}
	find := &kmsg.FindCoordinatorRequest{Version: findCoordinatorVersion, CoordinatorKey: group}
	AskBroker(c, l, l.NodeID, find, func(c *kit.Context, found *kmsg.FindCoordinatorResponse, err error) {
		if err == nil {
			err = kafkaclient.ErrorOf(found.ErrorCode, nil)
		}
		if err != nil {
			then(c, nil, err)
			return
		}
		AskBroker(c, l, found.NodeID, request, then)
	})
}
