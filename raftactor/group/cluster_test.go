package group

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
)

var seedFlag = flag.Uint64("seed", 0, "seed of the random tests; 0: a new one")

func newSeed(t testing.TB) uint64 {
	seed := *seedFlag
	if seed == 0 {
		seed = uint64(time.Now().UnixNano())
	}
	t.Logf("seed %d", seed)
	return seed
}

// cluster is three cores, a network that drops, repeats and reorders, and disks that are late. It checks
// what Raft promises: all machines apply the same entries in the same order, a term has one leader, and
// a proposal that was answered with a result is never lost. And what this package promises: each proposal
// is answered exactly once, and each Preparer sees what the machine will see.
type cluster struct {
	t        *testing.T
	random   *rand.Rand
	replicas []*replica
	voters   []uint64 // the initial voters; the others join
	nodeOf   func(replica uint64) int32
	cut      map[[2]int32]bool
	deaf     uint64            // the replica that flow brings no messages, though its links are up
	lost     []*raftpb.Message // what flow has dropped
	want     Want
	network  []*raftpb.Message
	chaos    bool
	tight    bool // no message crosses a link that is cut
	fixed    bool // the members stay
	rivals   bool // everybody campaigns and dies all the time: for the rules of elections

	committed map[uint64]record // by index, as first applied anywhere
	seen      map[uint64]int    // replica → records already compared
	open      map[uint64]string // proposals without an answer, by token
	behind    map[uint64]int    // how many requests had been committed when one that asks about that came
	acked     map[string]any    // results of the requests that were answered with one
	token     uint64
	counts    map[string]int
}

func newCluster(t *testing.T, seed uint64, size int) *cluster {
	var ids []uint64
	for id := range uint64(size) {
		ids = append(ids, id+1)
	}
	return newClusterOf(t, seed, ids, ids[:min(size, 3)])
}

// newClusterOf makes replicas with ids that count up, but for what marks witnesses, and a group of some of them.
func newClusterOf(t *testing.T, seed uint64, ids, initialVoters []uint64) *cluster {
	return newClusterOn(t, seed, ids, initialVoters, func(id uint64) int32 { return int32(id) })
}

// newClusterOn is newClusterOf on nodes that may hold several replicas, one after the other.
func newClusterOn(t *testing.T, seed uint64, ids, initialVoters []uint64, nodeOf func(uint64) int32) *cluster {
	cryptotest.SetGlobalRandom(t, seed) // raft draws its timeouts from there, and the seed is to replay them
	c := &cluster{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), chaos: true, committed: map[uint64]record{},
		seen: map[uint64]int{}, open: map[uint64]string{}, behind: map[uint64]int{}, acked: map[string]any{}, counts: map[string]int{}, cut: map[[2]int32]bool{},
	}
	leaders := map[uint64]uint64{}
	c.voters, c.nodeOf = initialVoters, nodeOf
	c.want.Voters = c.voters
	for _, id := range ids {
		r := &replica{id: id, leaders: leaders, nodeOf: nodeOf}
		r.answer = func(token uint64, p Proposed) { c.answered(r, token, p) }
		r.alive = func(node int32) bool { return !c.cut[pair(r.node(), node)] }
		r.leaving = func(node int32) bool { // half of them never hear of it
			return r.id%2 == 0 && slices.ContainsFunc(c.replicas, func(other *replica) bool {
				return other.node() == node && other.shuttingDown()
			})
		}
		c.replicas = append(c.replicas, r)
	}
	for _, r := range c.replicas {
		c.boot(r)
	}
	return c
}

func pair(a, b int32) [2]int32 { return [2]int32{min(a, b), max(a, b)} }

func (r *replica) node() int32 { return r.nodeOf(r.id) }

// inPlace reports whether a replica runs: its node may still hold another one, that it is to take the place of.
func (c *cluster) inPlace(r *replica) bool {
	var leader *replica
	for _, one := range c.replicas {
		if one.core.proposals.preparer != nil && (leader == nil || one.core.raft.term > leader.core.raft.term) {
			leader = one
		}
	}
	return leader == nil || !slices.ContainsFunc(leader.core.members.all(), func(id uint64) bool {
		return id != r.id && r.nodeOf(id) == r.node()
	})
}

func (c *cluster) replica(id uint64) *replica { return c.replicas[int32(id)-1] }

func (c *cluster) boot(r *replica) {
	var initialVoters []uint64
	if slices.Contains(c.voters, r.id) {
		initialVoters = c.voters
	}
	r.restart = true
	r.want = &Want{Voters: slices.Clone(c.want.Voters), Preferred: c.want.Preferred}
	if err := r.boot(initialVoters); err != nil {
		c.t.Fatalf("boot replica %d: %v", r.id, err)
	}
	c.seen[r.id] = 0
	c.check(r)
}

func (c *cluster) answered(r *replica, token uint64, p Proposed) {
	request, ok := c.open[token]
	if !ok {
		c.t.Fatalf("second answer to %d: %+v", token, p)
	}
	delete(c.open, token)
	var notLeader ErrNotLeader
	var stale staleRefusal
	switch {
	case errors.As(p.Err, &stale):
		c.counts["refused"]++
		c.notBehind(r, token, stale.known)
	case p.Err == nil && request == "confirm":
		c.counts["confirmed"]++
		c.notBehind(r, token, len(r.machine.applied))
	case p.Err == nil:
		c.acked[request] = p.Result
		c.counts["acked"]++
	case errors.Is(p.Err, ErrLostLeadership):
		c.counts["unknown"]++
	case errors.As(p.Err, &notLeader):
		c.counts["not leader"]++
	default:
		c.counts["other"]++
	}
}

// notBehind checks an answer that rests on the first known requests that were committed.
func (c *cluster) notBehind(r *replica, token uint64, known int) {
	if want := c.behind[token]; known < want {
		c.t.Fatalf("replica %d answered %d from the first %d requests, want the %d that were committed when it came",
			r.id, token, known, want)
	}
	delete(c.behind, token)
}

// check compares what a machine has applied with what others have.
func (c *cluster) check(r *replica) {
	for _, rec := range r.machine.applied[min(c.seen[r.id], len(r.machine.applied)):] {
		if other, ok := c.committed[rec.index]; ok && other != rec {
			c.t.Fatalf("replica %d applied %+v, another %+v", r.id, rec, other)
		}
		c.committed[rec.index] = rec
	}
	c.seen[r.id] = len(r.machine.applied)
}

// step lets one random thing happen.
func (c *cluster) step() {
	r := c.replicas[c.random.IntN(len(c.replicas))]
	if c.rivals && c.random.IntN(30) == 0 {
		switch c.random.IntN(3) {
		case 0:
			c.losePower(r)
		case 1:
			c.crash(r)
		default:
			for range 2 * electionTicks {
				r.core.Tick() // its leases and timeouts run out
			}
			r.run()
			c.collect(r)
		}
		return
	}
	switch n := c.random.IntN(10000); {
	case n < 4500:
		c.deliver()
	case n < 6500:
		if len(r.disk.flying) > 0 {
			r.appended()
		}
	case n < 7800:
		if len(r.applies) > 0 {
			r.apply()
			c.check(r)
		}
	case n < 8600:
		r.tick()
	case n < 9936:
		c.propose(r)
	case n < 9940:
		c.counts["resign"]++
		r.core.Resign()
		r.run()
	case n < 9950:
		c.crash(r)
	case n < 9958:
		c.losePower(r)
	case n < 9966:
		r.core.Unreachable(c.anybody().id)
		r.run()
	case n < 9970: // it was given up, and is back before others hear of that
		lost := c.anybody()
		r.core.ReplicaLost(lost.id, lost.ended)
		r.run()
	case n < 9976:
		c.changeMembers()
	case n < 9982:
		r.core.Transfer(Transfer{Token: 1})
		r.run()
	case n < 9988:
		c.changeLink(r, c.anybody())
	case n < 9993:
		c.fetch(r)
	default:
		c.checkpoint(r)
	}
	c.collect(r)
}

func (c *cluster) anybody() *replica { return c.replicas[c.random.IntN(len(c.replicas))] }

// changeMembers wants one to three voters out of all, and tells everybody; one in four hears of it late.
func (c *cluster) changeMembers() {
	if len(c.replicas) == 1 || c.fixed {
		return
	}
	c.counts["membership"]++
	c.want = Want{}
	var holders, witnesses []uint64
	for _, i := range c.random.Perm(len(c.replicas)) {
		if id := c.replicas[i].id; IsWitness(id) {
			witnesses = append(witnesses, id)
		} else {
			holders = append(holders, id)
		}
	}
	c.want.Voters = holders[:1+c.random.IntN(3)]
	c.want.Preferred = c.want.Voters[0]
	witnesses = slices.DeleteFunc(witnesses, func(id uint64) bool { return c.taken(c.nodeOf(id)) })
	if len(c.want.Voters) == 2 && len(witnesses) > 0 && c.random.IntN(8) > 0 {
		c.want.Voters = append(c.want.Voters, witnesses[0])
		c.counts["witness"]++
	}
	for _, r := range c.replicas {
		if !c.chaos || c.random.IntN(4) > 0 {
			c.tellWant(r)
		}
	}
}

// taken reports whether a node cannot get a witness: it holds a replica, or is to hold one. Who decides on the
// members seats none there.
func (c *cluster) taken(node int32) bool {
	holders := WithoutWitnesses(c.want.Voters)
	for _, r := range c.replicas {
		holders = append(slices.Clone(holders), WithoutWitnesses(r.core.members.all())...)
	}
	return slices.ContainsFunc(holders, func(id uint64) bool { return c.nodeOf(id) == node })
}

func (c *cluster) tellWant(r *replica) {
	r.core.Want(Want{Voters: slices.Clone(c.want.Voters), Preferred: c.want.Preferred})
	r.run()
	c.collect(r)
}

// changeLink cuts the link between two, or mends it. Messages under way may still arrive.
func (c *cluster) changeLink(a, b *replica) {
	if a.node() == b.node() {
		return
	}
	c.counts["link"]++
	c.cut[pair(a.node(), b.node())] = !c.cut[pair(a.node(), b.node())]
	for _, one := range [][2]int32{{a.node(), b.node()}, {b.node(), a.node()}} {
		for _, r := range c.replicas {
			if r.node() == one[0] {
				r.core.NodeChanged(NodeChanged{Node: one[1]})
				r.run()
				c.collect(r)
			}
		}
	}
}

// fetch ends a fetch under way, mostly well.
func (c *cluster) fetch(r *replica) {
	if len(r.fetches) == 0 {
		return
	}
	from := c.replica(r.fetches[0].From)
	if c.chaos && c.random.IntN(4) == 0 {
		r.fetches = nil
		r.core.CatchUpFailed()
		r.run()
		return
	}
	c.counts["fetch"]++
	r.fetch(from)
	c.check(r)
}

func (c *cluster) collect(r *replica) {
	c.network = append(c.network, r.outbox...)
	r.outbox = nil
}

// deliver takes a random message from the network, or loses it, or delivers it and keeps it.
func (c *cluster) deliver() {
	if len(c.network) == 0 {
		return
	}
	i := 0
	if c.chaos && c.random.IntN(4) == 0 {
		i = c.random.IntN(len(c.network))
	}
	m := c.network[i]
	if !c.chaos || c.random.IntN(50) > 0 {
		c.network = append(c.network[:i:i], c.network[i+1:]...)
	}
	if c.chaos && c.random.IntN(12) == 0 {
		return
	}
	to := c.replica(m.GetTo())
	if !c.inPlace(to) || c.tight && c.cut[pair(c.nodeOf(m.GetFrom()), to.node())] {
		return
	}
	to.step(m)
	to.run()
	c.collect(to)
}

func (c *cluster) propose(r *replica) {
	var batch []Propose
	if r.core.proposals.preparer == nil && c.random.IntN(10) > 0 {
		return // most know where the leader is
	}
	for range 1 + c.random.IntN(3) {
		c.token++
		request := fmt.Sprintf("p%d", c.token)
		asked := any(request)
		switch c.random.IntN(10) {
		case 0:
			request = "wait" + request
			asked = request
		case 1:
			request = "doubt" + request
			asked, c.behind[c.token] = request, len(c.committed)
		case 2:
			request = "confirm"
			asked, c.behind[c.token] = Confirm{}, len(c.committed)
		}
		c.open[c.token] = request
		p := Propose{Request: asked, Token: c.token}
		if asked == any(request) {
			p = pooledProposal(request, c.token, c.token%5 > 0)
		}
		batch = append(batch, p)
	}
	r.core.Propose(batch)
	r.run()
}

// crash ends a unit; the WAL works on, so what was appended lands before the next incarnation loads, and
// the answers come late.
func (c *cluster) crash(r *replica) {
	c.counts["crash"]++
	r.die(errors.New("crashed"))
	var late []uint64
	for len(r.disk.flying) > 0 {
		late = append(late, r.disk.land().Token)
	}
	c.boot(r)
	r.restart = false
	for _, token := range late {
		r.core.Appended(token)
	}
	r.run()
}

// losePower ends a node; of what was not acknowledged by the disk, a prefix is there.
func (c *cluster) losePower(r *replica) {
	c.counts["power loss"]++
	r.die(errors.New("power loss"))
	for n := c.random.IntN(len(r.disk.flying) + 1); n > 0; n-- {
		r.disk.land()
	}
	r.disk.flying = nil
	c.boot(r)
	for _, other := range c.replicas { // their links to it are cut, and come again
		for range 2 {
			c.changeLink(r, other)
		}
	}
}

// checkpoint makes a machine durable. Who needs what the log drops then has to fetch a state.
func (c *cluster) checkpoint(r *replica) {
	if r.machine.conf == nil {
		return // has not been told anything yet
	}
	r.checkpoint()
	c.counts["checkpoint"]++
}

func (r *replica) shuttingDown() bool { return r.core != nil && r.core.election.shuttingDown }

// heal stops the chaos and lets everything finish. Who has resigned stays after all.
func (c *cluster) heal() {
	c.chaos = false
	for _, r := range c.replicas {
		r.core.election.shuttingDown = false
	}
	for _, a := range c.replicas {
		for _, b := range c.replicas {
			if c.cut[pair(a.node(), b.node())] {
				c.changeLink(a, b)
			}
		}
		c.tellWant(a)
	}
	for round := 0; ; round++ {
		for _, r := range c.replicas {
			r.tick()
			c.collect(r)
		}
		c.drain()
		if c.settled() && round > 2*electionTicks {
			return
		}
		if round > 100*electionTicks {
			c.t.Fatalf("no agreement after %d rounds, want voters %v:\n%s", round, c.want.Voters, c.describe())
		}
	}
}

// describe says where everybody stands.
func (c *cluster) describe() string {
	var b strings.Builder
	for _, r := range c.replicas {
		k := r.core
		fmt.Fprintf(&b, "%d: leader=%d term=%d ready=%t %+v log %d..%d commit=%d handed=%d applied=%d insync=%v "+
			"want=%+v transfer to %d, stand %d, %v fetches=%v running=%t conf proposed %d\n", r.id, k.raft.leader, k.raft.term,
			k.proposals.preparer != nil, k.members, k.log.tail.PrevIndex(), k.log.last, k.log.hard.Commit, k.log.handed, k.log.applied, k.isr.ids,
			k.members.want, k.transfer.to, k.election.campaignIn, k.raft.BasicStatus().RaftState, r.fetches,
			k.snapshotTransfer.running, k.reconfiguration.proposed)
	}
	return b.String()
}

func (c *cluster) drain() {
	for busy := true; busy; {
		busy = false
		for _, r := range c.replicas {
			for len(r.disk.flying) > 0 {
				busy = true
				r.appended()
			}
			for len(r.applies) > 0 {
				busy = true
				r.apply()
				c.check(r)
			}
			for len(r.fetches) > 0 {
				busy = true
				c.fetch(r)
			}
			c.collect(r)
		}
		for len(c.network) > 0 {
			busy = true
			c.deliver()
		}
	}
}

func (c *cluster) settled() bool {
	ready, applied := 0, uint64(0)
	for _, r := range c.members() {
		if r.core.proposals.preparer != nil {
			ready++
			want := slices.Sorted(slices.Values(c.want.Voters))
			if !slices.Equal(r.core.members.Voters, want) || r.core.members.joint() || len(r.core.members.Learners) > 0 {
				return false
			}
		}
		if applied != 0 && r.core.log.applied != applied {
			return false
		}
		applied = r.core.log.applied
	}
	return ready == 1
}

// members returns the replicas that should be members.
func (c *cluster) members() (found []*replica) {
	for _, id := range c.want.Voters {
		found = append(found, c.replica(id))
	}
	return found
}

// verify checks the end: everybody has everything that was acknowledged, and nobody waits.
func (c *cluster) verify() {
	if len(c.open) > 0 {
		c.t.Fatalf("%d proposals without an answer: %v", len(c.open), c.open)
	}
	for _, r := range c.members() {
		if r.caughtUp != 1 && (r.restart || r.caughtUp > 1) {
			c.t.Fatalf("replica %d was told %d times that it has caught up, want once", r.id, r.caughtUp)
		}
		if IsWitness(r.id) {
			continue
		}
		have := map[string]any{}
		for _, rec := range r.machine.applied {
			var number int
			var request string
			if _, err := fmt.Sscanf(rec.data, "%d:%s", &number, &request); err != nil {
				c.t.Fatal(err)
			}
			if have[request] != nil {
				c.t.Fatalf("replica %d applied %s twice", r.id, request)
			}
			have[request] = number
		}
		for request, result := range c.acked {
			if !strings.HasPrefix(request, "wait") && have[request] != result {
				c.t.Fatalf("replica %d has %s as number %v, it was answered with %v", r.id, request, have[request], result)
			}
		}
		if r.core.proposals.pending != (load{}) || r.core.proposals.waiters.len() != 0 {
			c.t.Fatalf("replica %d still counts %+v pending and %d waiters", r.id, r.core.proposals.pending, r.core.proposals.waiters.len())
		}
		if want := recount(&r.core.log.tail); r.core.log.tail.Bytes() != want {
			c.t.Fatalf("replica %d counts %d bytes in its tail, has %d", r.id, r.core.log.tail.Bytes(), want)
		}
	}
}

func recount(t *logtail.Tail) (n int64) {
	for _, e := range t.All() {
		n += logtail.EntryBytes(e)
	}
	return n
}

func TestClusterIsSafeUnderChaos(t *testing.T) {
	seed := newSeed(t)
	runs, steps := 24, 20000
	if testing.Short() {
		runs = 8
	}
	for i := range runs {
		size := 3 + 2*(i%2)
		if i%8 == 7 {
			size = 1
		}
		c := newCluster(t, seed+uint64(i), size)
		c.rivals = i%4 == 3
		for _, r := range c.replicas {
			r.silent = true
		}
		for range steps {
			c.step()
		}
		c.heal()
		c.verify()
		t.Logf("run %d: %d committed, %v", i, len(c.committed), c.counts)
	}
}
