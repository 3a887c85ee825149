package policy

import (
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Metadata provides the image of a node.
type Metadata interface {
	Image() *image.Image
	CaughtUp() bool
}

// Heard is what a node has learned outside the metadata. It is immutable.
type Heard struct {
	Peers  map[int32]Declaration
	Policy *Policy // that of a member, which applies until this node's image has caught up
	Bucket BucketAccess
	Outage bool // see Declaration
}

// View derives the State of a node from its newest image whenever it is asked, so that no part of the node
// acts on an image with the settings of an older one. Any goroutine may use it.
type View struct {
	file     config.Config
	own      Declaration
	metadata Metadata
	heard    atomic.Pointer[Heard]
	latest   atomic.Pointer[cachedState]
}

type cachedState struct {
	inputs
	state *State
}

type inputs struct {
	image    *image.Image
	heard    *Heard
	caughtUp bool
}

// NewView returns the view of a node with a complete configuration. empty says that its data directory is.
func NewView(file config.Config, empty bool, metadata Metadata) *View {
	v := &View{file: file, own: Declare(&file), metadata: metadata}
	v.own.New = empty
	v.heard.Store(new(Heard))
	return v
}

// Hear changes what the node has learned. Only one goroutine at a time may call it.
func (v *View) Hear(change func(*Heard)) {
	next := *v.heard.Load()
	next.Peers = cloned(next.Peers)
	change(&next)
	v.heard.Store(&next)
}

// Config returns the settings that are in effect. The result must not be changed.
func (v *View) Config() *config.Config { return &v.State().Config }

// State returns the policy as this node applies it now.
func (v *View) State() *State {
	now := inputs{caughtUp: v.metadata.CaughtUp(), image: v.metadata.Image(), heard: v.heard.Load()}
	last := v.latest.Load()
	if last != nil && last.inputs == now {
		return last.state
	}
	next := &cachedState{inputs: now}
	if last != nil && last.equivalent(now) {
		next.state = last.state
	} else {
		next.state = v.derive(now)
	}
	v.latest.Store(next)
	return next.state
}

// equivalent reports whether two inputs differ only in parts of the image that no State depends on.
func (in inputs) equivalent(other inputs) bool {
	a, b := in.image, other.image
	return in.heard == other.heard && in.caughtUp == other.caughtUp &&
		a.Policy()[image.PolicyRevision] == b.Policy()[image.PolicyRevision] &&
		slices.Equal(a.Brokers(), b.Brokers()) && slices.Equal(a.Founders(), b.Founders())
}

func (v *View) derive(in inputs) *State {
	node, stored := v.file.NodeID, in.image.Policy()
	s := &State{Config: v.file, Own: v.own, revision: stored[image.PolicyRevision]}
	s.Own.Bucket, s.Own.Outage = in.heard.Bucket, in.heard.Outage
	if stored != nil {
		s.Policy, s.Err = decode(stored)
	}
	if in.heard.Policy != nil && !in.caughtUp {
		s.Policy = in.heard.Policy
	}
	if s.Policy != nil {
		left := func(id int32) bool { return in.caughtUp && id != node && in.image.Broker(id) == nil }
		before := s.Policy.encode() // The stored text may have keys of a newer version, which are no difference.
		s.Policy = s.Policy.without(left).With(node, s.Own)
		s.Unstored = s.Policy.encode() != before
	} else {
		s.Unknown = !in.caughtUp
		s.deriveProvisional(in)
	}
	s.apply()
	if stored != nil && s.Err == nil && in.caughtUp {
		// A policy that release 0.4.0 has stored has the setting in the document, but lacks the broker config.
		s.Unstored = s.Unstored || stored[kafka.LeaderRacks] != s.Static[kafka.LeaderRacks]
	}
	return s
}

// Members returns the registered brokers and the initial voters, sorted.
func Members(i *image.Image) []int32 {
	members := i.Founders()
	for _, broker := range i.Brokers() {
		members = append(members, broker.ID)
	}
	slices.Sort(members)
	return slices.Compact(members)
}

// deriveProvisional finds the policy of a cluster that has stored none. A member that has not answered may
// keep records for longer than all others, so no default deletes anything until it has.
func (s *State) deriveProvisional(in inputs) {
	nodes := map[int32]Declaration{s.Config.NodeID: s.Own}
	s.Unstored = s.Err == nil && in.image.AllRegistered()
	for _, id := range Members(in.image) {
		d, heard := in.heard.Peers[id]
		if id == s.Config.NodeID {
			continue
		}
		if !heard {
			s.unheard = append(s.unheard, id)
			d, s.Unstored = partialDeclaration(in.image.Broker(id)), false
		}
		nodes[id] = d
	}
	s.Policy = Found(nodes)
	for key, r := range rules {
		if r.keepsAll != "" && (len(s.unheard) > 0 || s.Unknown || s.Err != nil) {
			s.Policy.Values[key] = r.keepsAll
		}
	}
}
