package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// consumerGroup is a consumer group whose members join and leave. Each member picks the classic or the
// KIP-848 protocol when it starts, so the group migrates in both directions. No partition may have two owners
// at a time, and at the end each must have one.
type consumerGroup struct {
	world       *world
	name        string
	cooperative bool // classic members keep what they have while they join
	members     []*member
	jumped      time.Time // when a clock jumped forward last
	over        bool
}

func newConsumerGroup(w *world, i int) client {
	t := &consumerGroup{world: w, name: fmt.Sprintf("team-%d", i), cooperative: w.scheduler.chance(0.5)}
	for i := range 3 {
		name := fmt.Sprintf("%s.%d", t.name, i)
		m := &member{coordinated: coordinated{caller: caller{world: w, name: name}, key: t.name}, consumerGroup: t}
		if i == 0 {
			m.instance = &name
		}
		t.members = append(t.members, m)
	}
	return t
}

func (t *consumerGroup) begin() {
	for _, m := range t.members {
		m.startIn(10 * time.Second)
	}
}

func (t *consumerGroup) finish() { t.over = true }

// owner returns the member that works on a partition, nil if there is none.
func (t *consumerGroup) owner(place history.Place) *member {
	for _, m := range t.members {
		if m.counted() && slices.Contains(m.owned, place) {
			return m
		}
	}
	return nil
}

// all returns the partitions that there are to be read.
func (t *consumerGroup) all() (places []history.Place) {
	for _, one := range t.world.options.topics {
		if known := t.world.image.Topic(one.name); known != nil {
			places = append(places, placesOf([]topic{{one.name, int32(len(known.Partitions)), 1}})...)
		}
	}
	return places
}

func (t *consumerGroup) idle() (places []history.Place) {
	return slices.DeleteFunc(t.all(), func(p history.Place) bool { return t.owner(p) != nil })
}

func (t *consumerGroup) done() bool { return len(t.idle()) == 0 }

func (t *consumerGroup) waits() string {
	return fmt.Sprintf("nobody in %s works on %v", t.name, t.idle())
}

// member is a consumer in a consumerGroup.
type member struct {
	coordinated
	consumerGroup    *consumerGroup
	instance         *string // nil: it is not static
	starts           int     // responses to requests from before the last start are ignored
	consumerProtocol bool    // the member uses KIP-848
	id               string
	epoch            int32           // or generation
	until            time.Time       // when the group may give it up
	owned            []history.Place // what it works on until then

	// State of the KIP-848 protocol.
	told     bool             // the group knows what it wants and has
	assigned *[]history.Place // what it is to have; nil: what it has

	// Of the classic protocol.
	joined  bool
	synced  bool
	known   int             // how many partitions there were when it last took part in dividing them
	claimed []history.Place // what it had when it joined
	plan    []kmsg.SyncGroupRequestGroupAssignment
}

// Times that members are given. A coordinator that is none any more may answer for some seconds: a member counts
// on its session for so much less.
const (
	classicSession  = 15 * time.Second
	consumerSession = 45 * time.Second
	doubt           = 4 * time.Second
)

func (m *member) startIn(most time.Duration) {
	m.world.scheduler.after(m.world.scheduler.between(0, most), m.start)
}

func (m *member) start() {
	m.starts++
	m.consumerProtocol, m.id, m.epoch = m.world.scheduler.chance(0.5), "", 0
	if m.consumerProtocol {
		m.id = fmt.Sprintf("%s.%d", m.name, m.starts)
	}
	m.told, m.assigned, m.joined, m.synced, m.until = false, nil, false, false, time.Time{}
	m.turn()
	generation := m.starts
	m.world.scheduler.after(m.world.scheduler.about(time.Minute), func() {
		if !m.consumerGroup.over && m.starts == generation {
			m.end()
		}
	})
}

// end is that of a program, which says so or not. It starts again soon.
func (m *member) end() {
	m.owned = nil
	if m.world.scheduler.chance(0.6) {
		m.leave()
	}
	m.starts++
	m.startIn(20 * time.Second)
}

func (m *member) leave() {
	if m.consumerProtocol {
		r := m.heartbeat()
		if r.MemberEpoch = -1; m.instance != nil {
			r.MemberEpoch = -2
		}
		m.toCoordinator(r, func(kmsg.Response, error) {})
		return
	}
	r := kmsg.NewPtrLeaveGroupRequest()
	r.Version, r.Group = 5, m.consumerGroup.name
	one := kmsg.NewLeaveGroupRequestMember()
	one.MemberID, one.InstanceID = m.id, m.instance
	r.Members = append(r.Members, one)
	m.toCoordinator(r, func(kmsg.Response, error) {})
}

// counted reports whether the group cannot have given the member up yet.
func (m *member) counted() bool { return m.world.scheduler.now.Before(m.until) }

// jump gives all sessions up when a clock jumps forward. Those of real nodes are measured by clocks that do not jump,
// which times of the simulation do not carry.
func (t *consumerGroup) jump(now time.Time) {
	t.jumped = now
	for _, m := range t.members {
		m.until = time.Time{}
	}
}

// until returns when the group may give up a member that sent a request with this session. What was sent before a
// jump counts for nothing, whenever its answer comes.
func (t *consumerGroup) until(sent time.Time, session time.Duration) time.Time {
	if sent.Before(t.jumped) {
		return time.Time{}
	}
	return sent.Add(session - doubt)
}

// work lets the member work on some partitions and on no others.
func (m *member) work(places []history.Place) {
	m.world.ledger.counts.handed += len(without(places, m.owned))
	m.owned = nil
	for _, place := range places {
		if other := m.consumerGroup.owner(place); other != nil {
			m.world.violate("%s and %s both work on %s", m.name, other.name, nameOf(place))
		}
	}
	m.owned = places
}

// turn says what the member has to say next.
func (m *member) turn() {
	if !m.counted() {
		m.lose()
	}
	switch {
	case m.consumerProtocol:
		m.beat()
	case !m.joined:
		m.join()
	case !m.synced:
		m.sync()
	case m.known != len(m.consumerGroup.all()): // in the classic protocol it is for the clients to notice new partitions
		m.joined = false
		m.join()
	default:
		m.beatClassic()
	}
}

// lose makes a new member of one that the group may have given up.
func (m *member) lose() {
	m.owned, m.assigned, m.told = nil, nil, false
	switch {
	case m.consumerProtocol:
		m.epoch = 0
	case m.synced:
		m.joined = false
	}
}

// next is the next turn, after a time.
func (m *member) next(after time.Duration) {
	generation := m.starts
	m.world.scheduler.after(after+m.world.scheduler.between(0, 100*time.Millisecond), func() {
		if m.starts == generation {
			m.turn()
		}
	})
}

// say sends a request, and passes the response and the send time to answer, unless the member has restarted
// since.
func (m *member) say(body kmsg.Request, answer func(response kmsg.Response, sent time.Time)) {
	generation, sent := m.starts, m.world.scheduler.now
	m.toCoordinator(body, func(response kmsg.Response, err error) {
		switch {
		case m.starts != generation:
		case err != nil:
			m.elsewhere()
		default:
			answer(response, sent)
		}
	})
}

// elsewhere looks for the coordinator again.
func (m *member) elsewhere() {
	m.at, m.told = 0, false
	m.next(200 * time.Millisecond)
}
