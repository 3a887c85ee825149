package groupactor

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// migration is a group whose clients are restarted, now with one protocol and now with the other, on a network
// that loses answers, with a log that refuses writes and a coordinator that comes and goes.
type migration struct {
	*scene
	random  *rand.Rand
	topic   [16]byte
	all     set    // partitions of the topic
	assigns string // how classic clients divide them
	clients []*simClient
	writes  []write
	waiting map[classic.Ticket]waiting
	made    int
	calm    bool // nothing goes wrong any more
	trace   []string
}

// waiting is a request that has no answer yet.
type waiting struct {
	who  *simClient
	body any
	then func(answer)
}

// set is a set of partitions, the bits of a number.
type set uint32

func (s set) list() (list []int32) {
	for i := range int32(32) {
		if s&(1<<i) != 0 {
			list = append(list, i)
		}
	}
	return list
}

func setOf(list []int32) (s set) {
	for _, i := range list {
		s |= 1 << i
	}
	return s
}

// lost is the code of an answer that the client does not get.
const lost = protocol.NetworkException

var onlySeed = flag.Uint64("seed", 0, "the only seed of TestPartitionsHaveOneOwnerWhateverTheProtocol")

// Each partition is worked on by one member at a time, by somebody in the end, and each request is answered
// once.
func TestPartitionsHaveOneOwnerWhateverTheProtocol(t *testing.T) {
	first, seeds := rand.Uint64(), 100
	if testing.Short() {
		seeds = 25
	}
	if *onlySeed != 0 {
		first, seeds = *onlySeed, 1
	}
	for n := range uint64(seeds) {
		if runSeed(t, first+n); t.Failed() {
			return
		}
	}
}

// With this seed, a static member restarts between the two rounds of a cooperative rebalance.
func TestPartitionThatARestartedMemberHadToRevokeGetsAnOwner(t *testing.T) {
	runSeed(t, 3222057850398509298)
}

// With this seed, one heartbeat completes the revocation of a partition and assigns it to the same member again.
func TestPartitionThatIsAssignedAgainHasToBeReportedAgain(t *testing.T) {
	runSeed(t, 3422778077751351339)
}

func runSeed(t *testing.T, seed uint64) {
	s := newMigration(t, seed)
	for range 400 {
		s.step()
	}
	s.settleDown()
}

func newMigration(t *testing.T, seed uint64) *migration {
	random := rand.New(rand.NewPCG(seed, 0))
	s := &migration{scene: newScene(t), random: random, waiting: map[classic.Ticket]waiting{}}
	s.note("seed %d", seed)
	topics, partitions, last := newCluster(t), 1+random.IntN(6), 0
	s.topic, s.all = topics.create("orders", partitions), 1<<partitions-1
	s.assigns = []string{eager, cooperative}[random.IntN(2)]
	next := func() string { last++; return fmt.Sprint(last) }
	rules := *s.core.settings
	rules.Image = func() *image.Image { return topics.image }
	rules.Classic.InitialDelay, rules.Classic.NewID = time.Duration(random.IntN(2))*time.Second, next
	rules.Consumer.Session, rules.Consumer.NewID = 30*time.Second, next
	rules.Consumer.Migration = consumer.Migration{Upgrade: random.IntN(4) > 0, Downgrade: random.IntN(4) > 0}
	s.core.settings = &rules
	s.reload()
	return s
}

func (s *migration) note(format string, args ...any) {
	s.trace = append(s.trace, s.now.Format("04:05.000 ")+fmt.Sprintf(format, args...))
}

// fail ends the test with what happened last.
func (s *migration) fail(format string, args ...any) {
	s.t.Helper()
	for _, line := range append(s.trace[:1:1], s.trace[max(1, len(s.trace)-60):]...) {
		s.t.Log(line)
	}
	if s.core.consumerGroup() != nil {
		for _, m := range s.core.consumerGroup().Describe(s.core.topics()).Members {
			s.t.Logf("%s in %d has %v, target %v", m.MemberID, m.MemberEpoch, m.Assignment.TopicPartitions,
				m.TargetAssignment.TopicPartitions)
		}
	}
	s.t.Fatalf(format, args...)
}

func (s *migration) chance(oneIn int) bool { return !s.calm && s.random.IntN(oneIn) == 0 }

// step lets something happen, and all clients do what they have to.
func (s *migration) step() {
	s.now = s.now.Add(time.Duration(s.random.IntN(500)) * time.Millisecond)
	switch {
	case s.chance(30) && len(s.clients) < 5:
		s.start(nil)
	case s.chance(30) && len(s.clients) > 1:
		s.restart(s.clients[s.random.IntN(len(s.clients))])
	case s.chance(80):
		s.move()
	}
	s.core.tick(s.now)
	s.listen()
	s.commitSome()
	for _, w := range slices.Clone(s.clients) {
		if !w.asks && !w.next.After(s.now) && slices.Contains(s.clients, w) {
			w.next = s.now.Add(time.Duration(1+s.random.IntN(3)) * time.Second)
			w.turn(s)
			s.check()
		}
	}
}

// start starts a client, perhaps in the place of one with an instance id.
func (s *migration) start(instance *string) {
	s.made++
	w := &simClient{instance: instance, next: s.now, kip848: s.random.IntN(2) == 0, whole: true}
	if instance == nil && s.random.IntN(2) == 0 {
		text := fmt.Sprint("i", s.made)
		w.instance = &text
	}
	if w.name = fmt.Sprint("w", s.made); w.kip848 {
		w.id = w.name
	}
	s.note("%s starts, KIP-848 %t, static %t", w.name, w.kip848, w.instance != nil)
	s.clients = append(s.clients, w)
}

// restart ends a client, which says so or crashes, and starts another one.
func (s *migration) restart(w *simClient) {
	s.note("%s ends", w.name)
	s.clients = slices.DeleteFunc(s.clients, func(other *simClient) bool { return other == w })
	if !s.chance(4) {
		w.leave(s)
	}
	s.start(w.instance)
}

// ask sends a request, whose answer may get lost.
func (s *migration) ask(w *simClient, body any, then func(answer)) {
	w.asks = true
	s.waiting[s.next+1] = waiting{w, body, then}
	s.scene.ask(body)
	s.listen()
}

// listen gives the answers to those who wait for them.
func (s *migration) listen() {
	answers, writes := s.core.take()
	s.writes = append(s.writes, writes...)
	for _, one := range answers {
		s.answered(one)
	}
	if s.core.vacant() && len(s.writes) == 0 && len(s.waiting) == 0 {
		s.reload()
	}
}

func (s *migration) answered(one answer) {
	to, waits := s.waiting[one.ticket]
	if !waits {
		s.fail("got a second answer to request %d", one.ticket)
	}
	delete(s.waiting, one.ticket)
	if s.chance(15) {
		one = answer{one.ticket, lost, nil}
	}
	to.who.asks = false
	if slices.Contains(s.clients, to.who) {
		to.then(one)
		s.note("%s has the answer to %T: %s, works on %v in %d", to.who.name, to.body, one.code,
			to.who.works.list(), to.who.epoch)
		s.check()
	}
}

// commitSome ends some of the writes, in their order.
func (s *migration) commitSome() {
	for len(s.writes) > 0 && !s.chance(3) {
		one, code := s.writes[0], protocol.None
		s.writes = s.writes[1:]
		if s.chance(15) {
			code = protocol.CoordinatorNotAvailable
			s.note("a write fails")
		} else {
			s.keep(one)
		}
		s.core.written(s.now, Written{Token: one.token, Code: code})
		s.listen()
	}
}

// move has another coordinator read the log. Some of what was on its way is committed, without a word.
func (s *migration) move() {
	s.note("the coordinator moves")
	for _, one := range s.writes[:s.random.IntN(len(s.writes)+1)] {
		s.keep(one)
	}
	s.writes = nil
	s.reload()
	for ticket := range s.next + 1 {
		if _, waits := s.waiting[ticket]; waits {
			s.answered(answer{ticket, protocol.NotCoordinator, nil})
		}
	}
}

func (s *migration) check() {
	var taken set
	for _, w := range s.clients {
		if w.works&taken != 0 {
			s.fail("got two owners of partitions %v, one of them %s", (w.works & taken).list(), w.name)
		}
		taken |= w.works
	}
}

// settleDown lets the group come to rest.
func (s *migration) settleDown() {
	if s.calm = true; len(s.clients) == 0 {
		s.start(nil)
	}
	for range 1600 {
		s.step()
	}
	var taken set
	for _, w := range s.clients {
		taken |= w.works
	}
	if taken != s.all {
		s.fail("got owners of %v in the end, want them for %v", taken.list(), s.all.list())
	}
	for _, one := range s.waiting {
		s.fail("got no answer to %T of %s", one.body, one.who.name)
	}
}

// codeIn returns what an answer says, of the request as a whole or in the response.
func codeIn(one answer) protocol.Code {
	if one.code != protocol.None {
		return one.code
	}
	switch r := one.result.(type) {
	case *kmsg.JoinGroupResponse:
		return protocol.Code(r.ErrorCode)
	case *kmsg.SyncGroupResponse:
		return protocol.Code(r.ErrorCode)
	case *kmsg.HeartbeatResponse:
		return protocol.Code(r.ErrorCode)
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return protocol.Code(r.ErrorCode)
	}
	return protocol.None
}
