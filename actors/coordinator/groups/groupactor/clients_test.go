package groupactor

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// How classic clients divide partitions: they give all back before they join, or only what they are told to.
const (
	eager       = "range"
	cooperative = "cooperative-sticky"
)

// simClient is a client of either protocol, as the Java client behaves.
type simClient struct {
	name     string
	id       string
	instance *string
	kip848   bool
	works    set   // what it works on: the truth that no two of them may share
	epoch    int32 // or generation; 0: none
	asks     bool  // a request of it is under way
	next     time.Time

	// Of the classic protocol.
	phase phase
	given set
	takes bool              // it is about to have what it was given
	plan  map[string][]byte // that it made as the leader

	// State of the KIP-848 protocol.
	whole  bool // it says everything next
	target set  // what it was told last
	goal   set  // what it is on its way to
	turns  int  // that this takes
	shown  set  // what it has by its own account, which is that of before while it is on its way
	told   set  // the same as it was last reported
}

type phase int

const (
	joins phase = iota
	syncs
	beats
)

func (w *simClient) turn(s *migration) {
	switch {
	case w.kip848:
		w.reconcile(s)
		w.beatKIP848(s)
	case w.takes:
		gives := w.works&^w.given != 0
		w.works, w.takes, w.next = w.given, false, s.now
		if gives {
			w.phase = joins // to say that it has given back
		}
	case w.phase == joins:
		w.join(s)
	case w.phase == syncs:
		w.sync(s)
	default:
		w.beat(s)
	}
}

// leave ends the membership, for a while if the client is static.
func (w *simClient) leave(s *migration) {
	bye := &simClient{name: w.name}
	switch {
	case w.kip848:
		r := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		r.Version, r.Group, r.MemberID, r.InstanceID, r.MemberEpoch = 1, "g", w.id, w.instance, -1
		if w.instance != nil {
			r.MemberEpoch = -2
		}
		s.ask(bye, r, nil)
	case w.instance == nil:
		r := kmsg.NewPtrLeaveGroupRequest()
		r.MemberID = w.id
		s.ask(bye, r, nil)
	}
}

// drop is what a client does that is told that it is not in the group.
func (w *simClient) drop() {
	w.works, w.epoch, w.takes, w.phase = 0, 0, false, joins
	w.target, w.goal, w.turns, w.shown, w.told, w.whole = 0, 0, 0, 0, 0, true
}

// refused handles the codes that mean the same for all classic requests, and reports whether it was one of
// them.
func (w *simClient) refused(s *migration, code protocol.Code) bool {
	switch code {
	case protocol.None:
		return false
	case protocol.UnknownMemberID:
		w.drop()
		w.id = ""
	case protocol.IllegalGeneration:
		w.drop()
	case protocol.FencedInstanceID:
		s.note("%s is fenced", w.name)
		s.clients = slices.DeleteFunc(s.clients, func(other *simClient) bool { return other == w })
	case protocol.RebalanceInProgress:
		w.phase = joins
	default:
		if w.phase == syncs {
			w.phase = joins
		}
	}
	w.next = s.now
	return true
}

func (w *simClient) join(s *migration) {
	if s.assigns == eager {
		w.works = 0
	}
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Version, subscription.Topics, subscription.Generation = 2, []string{"orders"}, w.epoch
	if w.works != 0 {
		one := kmsg.NewConsumerMemberMetadataOwnedPartition()
		one.Topic, one.Partitions = "orders", w.works.list()
		subscription.OwnedPartitions = append(subscription.OwnedPartitions, one)
	}
	r := joinOf(w.id)
	r.Version, r.InstanceID, r.SessionTimeoutMillis = 5, w.instance, 30_000
	r.Protocols[0].Name, r.Protocols[0].Metadata = s.assigns, subscription.AppendTo(nil)
	s.ask(w, r, func(one answer) {
		joined, _ := one.result.(*kmsg.JoinGroupResponse)
		if code := codeIn(one); code == protocol.MemberIDRequired {
			w.id, w.next = joined.MemberID, s.now
			return
		} else if w.refused(s, code) {
			return
		}
		w.id, w.epoch, w.phase, w.plan, w.next = joined.MemberID, joined.Generation, syncs, nil, s.now
		if joined.LeaderID == joined.MemberID && len(joined.Members) > 0 {
			w.plan = s.divide(joined.Members)
		}
	})
}

func (w *simClient) sync(s *migration) {
	r := kmsg.NewPtrSyncGroupRequest()
	r.Version, r.MemberID, r.Generation, r.InstanceID = 3, w.id, w.epoch, w.instance
	for _, id := range slices.Sorted(maps.Keys(w.plan)) {
		one := kmsg.NewSyncGroupRequestGroupAssignment()
		one.MemberID, one.MemberAssignment = id, w.plan[id]
		r.GroupAssignment = append(r.GroupAssignment, one)
	}
	s.ask(w, r, func(one answer) {
		if w.refused(s, codeIn(one)) {
			return
		}
		assignment := kmsg.NewConsumerMemberAssignment()
		if data := one.result.(*kmsg.SyncGroupResponse).MemberAssignment; len(data) > 0 {
			if err := assignment.ReadFrom(data); err != nil {
				s.fail("%v", err)
			}
		}
		w.given, w.takes, w.phase = 0, true, beats
		for _, topic := range assignment.Topics {
			w.given |= setOf(topic.Partitions)
		}
	})
}

func (w *simClient) beat(s *migration) {
	r := kmsg.NewPtrHeartbeatRequest()
	r.Version, r.MemberID, r.Generation, r.InstanceID = 3, w.id, w.epoch, w.instance
	s.ask(w, r, func(one answer) { w.refused(s, codeIn(one)) })
}

// divide is what a leader does. Cooperative members keep what they have, up to their share, and nobody gets
// what another one has yet to give back.
func (s *migration) divide(members []kmsg.JoinGroupResponseMember) map[string][]byte {
	has, since := map[int32]string{}, map[int32]int32{}
	slices.SortFunc(members, func(a, b kmsg.JoinGroupResponseMember) int {
		return strings.Compare(a.MemberID, b.MemberID)
	})
	for _, m := range members {
		subscription := kmsg.NewConsumerMemberMetadata()
		if err := subscription.ReadFrom(m.ProtocolMetadata); err != nil {
			s.fail("%v", err)
		}
		for _, owned := range subscription.OwnedPartitions {
			for _, p := range owned.Partitions {
				if has[p] == "" || subscription.Generation > since[p] {
					has[p], since[p] = m.MemberID, subscription.Generation
				}
			}
		}
	}
	gets, share := map[string]set{}, (len(s.all.list())+len(members)-1)/len(members)
	for _, p := range s.all.list() {
		to := has[p]
		if to == "" || len(gets[to].list()) >= share {
			to = slices.MinFunc(members, func(a, b kmsg.JoinGroupResponseMember) int {
				return len(gets[a.MemberID].list()) - len(gets[b.MemberID].list())
			}).MemberID
		}
		gets[to] |= 1 << p
	}
	plan := map[string][]byte{}
	for _, m := range members {
		mine := gets[m.MemberID]
		for _, p := range mine.list() {
			if has[p] != "" && has[p] != m.MemberID {
				mine &^= 1 << p
			}
		}
		assignment := kmsg.NewConsumerMemberAssignment()
		topic := kmsg.NewConsumerMemberAssignmentTopic()
		topic.Topic, topic.Partitions = "orders", mine.list()
		assignment.Topics = append(assignment.Topics, topic)
		plan[m.MemberID] = assignment.AppendTo(nil)
	}
	return plan
}

// reconcile brings a client of the KIP-848 protocol nearer to what it was told: first it gives back, then it
// takes. What it is told meanwhile is for later.
func (w *simClient) reconcile(s *migration) {
	switch {
	case w.turns > 1:
		w.works &= w.goal
		w.turns--
	case w.turns == 1:
		w.works, w.shown, w.turns = w.goal, w.goal, 0
	case w.target != w.shown:
		w.goal, w.turns = w.target, 1+s.random.IntN(3)
	}
}

func (w *simClient) beatKIP848(s *migration) {
	r := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	r.Version, r.Group, r.MemberID, r.InstanceID, r.MemberEpoch = 1, "g", w.id, w.instance, w.epoch
	if w.whole {
		r.SubscribedTopicNames, r.RebalanceTimeoutMillis = []string{"orders"}, 60_000
	}
	if w.whole || w.shown != w.told {
		r.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		if w.shown != 0 {
			one := kmsg.NewConsumerGroupHeartbeatRequestTopic()
			one.TopicID, one.Partitions = s.topic, w.shown.list()
			r.Topics = append(r.Topics, one)
		}
	}
	w.told, w.whole = w.shown, false
	s.ask(w, r, func(one answer) {
		switch codeIn(one) {
		case protocol.None:
			response := one.result.(*kmsg.ConsumerGroupHeartbeatResponse)
			if w.epoch = response.MemberEpoch; response.Assignment != nil {
				w.target = 0
				for _, topic := range response.Assignment.Topics {
					w.target |= setOf(topic.Partitions)
				}
			}
		case protocol.UnknownMemberID, protocol.FencedMemberEpoch:
			w.drop()
		case protocol.FencedInstanceID:
			w.refused(s, protocol.FencedInstanceID)
		default:
			w.whole = true
		}
	})
}
