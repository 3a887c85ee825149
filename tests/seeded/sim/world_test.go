package sim

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/cryptotest"
	"time"
	"weak"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/walactor"
	"github.com/chronik-go/chronik/tests/harness/damage"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// options configure a run. Everything else is derived from the seed.
type options struct {
	seed   uint64
	nodes  int
	topics []topic
	spare  int           // machines, those of the cluster among them
	people bool          // simulate operators, who change nodes and disks
	logins bool          // the listeners require SASL
	shares bool          // there is a share group
	length time.Duration // of the time in which things go wrong
	log    io.Writer     // nil: the nodes are silent
	bug    *bug          // nil: none is planted
	calm   bool          // nothing goes wrong
	digest bool          // result.digest is wanted
	atEnd  func(*world)  // looks at a run that is over; nil: nobody does
	script func(*world)  // takes the place of the ordinary run, beginning with nodes that are off; nil: none

	applications bool   // the run belongs to TestApplications
	registry     bool   // the run belongs to TestRegistrySeeds
	randomFiles  bool   // the run belongs to TestPolicySeeds
	standbyNodes int    // of the second cluster, in TestMirrorSeeds; 0: there is none
	hangs        bool   // the run belongs to TestHealthSeeds
	shards       int    // on each of three disks, in TestDiskSeeds; 0: the nodes have only their data directory
	sized        bool   // the run belongs to TestSpaceSeeds
	salvages     bool   // the run belongs to TestSalvageSeeds
	noGroup      bool   // there is no consumer group, whose heartbeats cannot be slowed down
	largeFiles   bool   // the nodes keep the default sizes of their files
	minISR       string // min.insync.replicas of the topics; "": the default

	reconciling string               // the test that the run belongs to, if it has the reconcilerFaults
	racks       string               // one letter for each machine; "": there are no racks
	configure   func(*config.Config) // changes the settings of each node; may be nil

	// The zero values of these stand for the default, or for a value that is drawn from the seed.
	repairAfter time.Duration // reconciler.repair_after
	peerSilence time.Duration // limits.peer_silence; the interval of the pings grows with it
	chunkTime   time.Duration // what each chunk of a snapshot transfer takes, besides the delay of the network
	pace        time.Duration // see nemesis.pace
	idleFactor  time.Duration // see world.idleFactor
	backoff     time.Duration // the longest pause of a client before a retry, while there are faults
}

// world is the state of one run: the cluster, its clients, the fault injector and the invariant checks.
type world struct {
	options    options
	scheduler  *scheduler
	wire       *wire
	nodes      []*node // all machines
	cluster    []*node // those that belong to the cluster
	joining    *node   // who is being added; nil: nobody
	leaving    *node   // who is being removed; nil: nobody
	places     []history.Place
	ledger     *ledger
	clients    []client
	accounts   []*account
	shareGroup *shareGroup            // nil: there is no share group
	idleFactor time.Duration          // how many times longer than in a busy run clients do nothing
	hints      map[history.Place]hint // the latest known leader of each partition
	terms      map[groupTerm]uint64   // who led a group in a term
	image      *image.Image           // the newest that any node has had; nil: none
	committed  map[string]lastCommit  // of each group, if the run changes the nodes
	batches    map[batchAt]uint64     // hashes of what pollers have got
	nemesis    *nemesis
	broken     error // the first invariant violation
	crashes    int
	sorter     sharedlogtest.Counts    // of the crashed processes
	dead       []weak.Pointer[process] // crashed processes; one that is still reachable is a memory leak
	story      []string                // what went wrong and when, for who looks at a failure
	timers     int                     // that the nodes have set
	observe    func(message any)       // sees each message before its actor, those in batches one by one; may be nil
	receiver   kit.Address             // of the message that observe sees

	controller      *node // the leader of the newest term of the metadata log
	controllerTerm  uint64
	factors         map[history.Place]int // how many replicas each partition was created with
	moves           map[string]int        // that have started, by their reason or kind
	movesSinceFault map[history.Place]int
	lastMove        time.Time

	site     *mirrorSite // nil: there is no other cluster
	salvages *salvageRun // nil: no disk is damaged

	keepers  *keepers       // nil: nodes start with the files that they had
	exposure map[string]int // see seedsToMeet

	droppedDeadLetters bool // a node has logged that it cannot write to a dead-letter topic
}

type hint struct {
	node  int32
	epoch int32
}

type groupTerm struct{ group, term uint64 }

// result is the outcome of a run, with its statistics.
type result struct {
	seed     uint64
	kind     int    // see options.kind
	again    string // see options.again
	broken   error
	digest   uint64
	virtual  time.Duration
	turns    uint64
	crashes  int
	pulls    int
	counts   counts
	sorter   sharedlogtest.Counts
	faults   map[string]int
	moves    map[string]int
	exposure map[string]int
	records  int           // acknowledged
	length   time.Duration // of the time with faults
	story    []string
	used     time.Duration // CPU time
}

// newWorld returns a cluster whose nodes are off.
func newWorld(o options, s *scheduler) *world {
	w := &world{
		options: o, scheduler: s, ledger: newLedger(),
		hints: map[history.Place]hint{}, terms: map[groupTerm]uint64{},
		committed: map[string]lastCommit{}, batches: map[batchAt]uint64{}, exposure: map[string]int{},
		factors: map[history.Place]int{}, moves: map[string]int{}, movesSinceFault: map[history.Place]int{},
	}
	idleFactors := []time.Duration{1, 3, 10} // in the last, groups sleep between requests, as they mostly do
	w.idleFactor = cmp.Or(o.idleFactor, idleFactors[w.scheduler.random.IntN(len(idleFactors))])
	w.wire = newWire(w)
	for id := range max(o.nodes, o.spare) {
		w.nodes = append(w.nodes, &node{world: w, id: int32(id + 1), disk: newDisk(), out: id >= o.nodes})
	}
	for i, rack := range o.racks {
		w.nodes[i].rack = string(rack)
	}
	w.cluster = w.nodes[:o.nodes:o.nodes]
	for _, n := range w.cluster {
		n.file = idsOf(w.cluster)
	}
	w.places = placesOf(o.topics)
	w.nemesis = newNemesis(w)
	if o.bug != nil && o.bug.lie != nil {
		for _, n := range w.nodes {
			n.disk.lie = o.bug.lie
		}
	}
	return w
}

// simulate performs one run. It seeds the process-wide crypto/rand source, so runs must not overlap in a
// process.
func simulate(t *testing.T, o options) result {
	before := cpuTime()
	cryptotest.SetGlobalRandom(t, o.seed)
	w := newWorld(o, newScheduler(o.seed))
	w.scheduler.settle = w.wire.flush
	if o.script != nil {
		o.script(w)
	} else {
		w.live()
	}
	if o.atEnd != nil {
		o.atEnd(w)
	}
	r := result{
		seed: o.seed, broken: w.broken, digest: w.scheduler.digest, virtual: w.scheduler.now.Sub(epoch),
		turns: w.scheduler.turns, crashes: w.crashes, pulls: w.wire.pulls, counts: w.ledger.counts,
		faults: w.nemesis.done, story: w.story, used: cpuTime() - before, kind: o.kind(), again: o.again(),
		moves: w.moves, records: w.ledger.acknowledged(), length: o.length, sorter: w.sorter, exposure: w.exposure,
	}
	w.shutDown(&r.sorter)
	if w.site != nil {
		r.crashes += w.site.other.crashes
		w.site.other.shutDown(&r.sorter)
	}
	return r
}

// shutDown ends the goroutines of all nodes, and with them what keeps their memory. It adds their counts to sum.
func (w *world) shutDown(sum *sharedlogtest.Counts) {
	w.scheduler.over = true
	for _, n := range w.nodes {
		if n.process != nil {
			sum.Add(n.process.observer.Counts())
			n.process.dead = true
			n.process.hangUp()
		}
	}
}

// Times of a run.
const (
	bootstrapTimeout = time.Minute     // until a new cluster serves
	recoveryTimeout  = 2 * time.Minute // until a cluster serves again to which nothing happens any more
)

// live is the standard scenario: the cluster bootstraps, serves clients under faults, and must then recover.
func (w *world) live() {
	for _, n := range w.cluster {
		n.restart(w.scheduler.between(0, 2*time.Second))
	}
	if !w.await(bootstrapTimeout, w.serving) {
		w.violate("the cluster does not form: %s", w.describe())
		return
	}
	w.createTopics()
	w.startClients()
	if !w.options.calm {
		w.nemesis.begin()
	}
	w.pass(w.options.length)
	w.nemesis.end()
	w.finish()
}

// finish ends the clients after the faults, waits for the cluster to recover, and makes the final checks.
func (w *world) finish() {
	for _, c := range w.clients {
		c.finish()
	}
	if w.options.reconciling != "" {
		w.nemesis.resumeRepairs()
		w.converge(2 * stillTime)
	}
	// A group may wait 45 s for a dead member, and begins with that when its coordinator is back.
	w.await(recoveryTimeout, w.whole)
	if !w.await(recoveryTimeout, w.settled) {
		w.violate("the cluster does not serve though nothing is wrong any more: %s", w.describe())
		return
	}
	w.checkEnd()
}

// idle returns a random pause for a client.
func (w *world) idle(mean time.Duration) time.Duration { return w.scheduler.about(mean * w.idleFactor) }

func never() bool { return false }

// await runs the simulation until holds returns true. It returns false on a timeout or a violated invariant.
func (w *world) await(within time.Duration, holds func() bool) bool {
	w.scheduler.run(w.scheduler.now.Add(within), holds)
	return w.broken == nil && holds()
}

// must runs the simulation until holds returns true, and fails the run after recoveryTimeout.
func (w *world) must(what string, holds func() bool) {
	if !w.await(recoveryTimeout, holds) {
		w.violate("waited in vain until %s: %s", what, w.describe())
	}
}

// pass runs the simulation for d of virtual time.
func (w *world) pass(d time.Duration) { w.scheduler.run(w.scheduler.now.Add(d), never) }

// serving reports whether all nodes serve.
func (w *world) serving() bool {
	for _, n := range w.cluster {
		if n.process == nil || !n.process.serving {
			return false
		}
	}
	return true
}

// strayed reports whether the node serves although it is not a cluster member. A removed node may keep
// running as long as it only waits.
func (n *node) strayed() bool { return n.out && n.process != nil && n.process.serving }

// whole reports whether exactly the members serve and no membership change is in progress.
func (w *world) whole() bool {
	return w.serving() && w.joining == nil && w.leaving == nil && !slices.ContainsFunc(w.nodes, (*node).strayed)
}

// settled reports whether the cluster is whole and all clients have finished.
func (w *world) settled() bool {
	if !w.whole() {
		return false
	}
	for _, c := range w.clients {
		if !c.done() {
			return false
		}
	}
	return true
}

// describe lists the nodes and clients that keep the run from settling, for a failure message.
func (w *world) describe() string {
	text := ""
	if w.joining != nil {
		text += fmt.Sprintf("node %d cannot be added; ", w.joining.id)
	}
	if w.leaving != nil {
		text += fmt.Sprintf("node %d can neither be removed nor stay; ", w.leaving.id)
	}
	for _, n := range w.nodes {
		switch {
		case n.strayed():
			text += fmt.Sprintf("node %d was removed and serves all the same; ", n.id)
		case n.out && slices.Contains(w.cluster, n):
			text += fmt.Sprintf("node %d is to be taken out; ", n.id)
		case n.out:
		case n.process == nil:
			text += fmt.Sprintf("node %d is off; ", n.id)
		case !n.process.serving:
			text += fmt.Sprintf("node %d does not serve (%v); ", n.id, n.process.failure)
		}
	}
	for _, c := range w.clients {
		if !c.done() {
			text += c.waits() + "; "
		}
	}
	return text
}

// violate records an invariant violation and ends the run. Only the first violation is kept.
func (w *world) violate(format string, values ...any) {
	if w.broken == nil {
		w.broken = fmt.Errorf(format, values...)
		if w.scheduler.over = true; w.site != nil {
			w.site.other.broken = w.broken
		}
		w.log("BROKEN: %v", w.broken)
	}
}

// maxStory limits the number of lines in a run's event log.
const maxStory = 20_000

func (w *world) log(format string, values ...any) {
	if w.site != nil { // Both clusters tell one story.
		w, format = w.site.pair.world, w.site.name+": "+format
	}
	if len(w.story) < maxStory {
		at := w.scheduler.now.Sub(epoch).Round(time.Microsecond)
		w.story = append(w.story, fmt.Sprintf("%v ", at)+fmt.Sprintf(format, values...))
	}
}

// leaderHeard records the latest known leader of a partition, which clients use as a routing hint.
func (w *world) leaderHeard(_ *process, m broker.LeaderChanged) {
	name := history.Place{Topic: m.Topic, Partition: m.Partition}
	if m.Epoch >= w.hints[name].epoch && m.Leader > 0 {
		w.hints[name] = hint{m.Leader, m.Epoch}
	}
}

// watch inspects every actor message. It checks the invariants that clients cannot observe, and applies a
// planted bug.
func (w *world) watch(l *process, who kit.Address, message any) {
	if w.nemesis.away != nil {
		w.lookForVotes(l, message)
	}
	if w.site != nil {
		w.site.maybeCrashAtStep(l, message)
	}
	if w.options.bug != nil && w.options.bug.tamper != nil {
		w.options.bug.tamper(message)
	}
	w.receiver = who
	defer func() { w.receiver = kit.Address{} }() // It must not keep a crashed process alive.
	if batch, is := message.(kit.Batch); is && w.observe != nil {
		for _, one := range batch.Messages {
			w.observe(one)
		}
	} else if w.observe != nil {
		w.observe(message)
	}
	switch m := message.(type) {
	case group.LeaderChanged:
		w.led(l, m)
	case metadata.ImageChanged:
		w.checkImage(l, m.Image)
	case applier.Apply:
		w.applied(who, m)
	case kit.Batch:
		for _, one := range m.Messages {
			switch one := one.(type) {
			case applier.Apply:
				w.applied(who, one)
			case group.Proposed:
				if w.shareGroup != nil {
					w.shareGroup.hear(l, who, one)
				}
			}
		}
	}
}

// checkImage checks that all nodes have the same cluster id, and tracks the newest metadata image.
func (w *world) checkImage(l *process, i *image.Image) {
	if i.ClusterID() == "" {
		return
	}
	if w.image != nil && i.ClusterID() != w.image.ClusterID() {
		w.violate("node %d is in cluster %s, and the others in %s", l.node.id, i.ClusterID(), w.image.ClusterID())
	}
	if w.salvages != nil {
		w.salvages.noteReports(i)
	}
	if w.image == nil || i.Version() > w.image.Version() {
		if w.image != nil && w.salvages == nil {
			w.checkMoves(w.image, i)
		}
		w.image = i
		w.lookUp(i)
	}
	l.version = max(l.version, i.Version())
}

// led checks Raft's election safety: a group has at most one leader in a term.
func (w *world) led(l *process, m group.LeaderChanged) {
	if m.Leader == 0 {
		return
	}
	key := groupTerm{uint64(m.Group), m.Term}
	if before := w.terms[key]; before != 0 && before != m.Leader {
		w.violate("group %d has two leaders in term %d: %x and %x (heard on node %d)", m.Group, m.Term, before, m.Leader,
			l.node.id)
	}
	w.terms[key] = m.Leader
	if m.Group == image.MetadataGroup && m.Term > w.controllerTerm {
		w.controller, w.controllerTerm = w.nodes[image.ReplicaID(m.Leader).Broker()-1], m.Term
	}
}

// lookForVotes notifies the nemesis of Raft votes that are about to be written to the WAL.
func (w *world) lookForVotes(l *process, message any) {
	batch, is := message.(kit.Batch)
	if !is {
		return
	}
	for _, one := range batch.Messages {
		if m, is := one.(walactor.Append); is && m.Update.Hard != nil && m.Update.Hard.Vote != 0 {
			w.nemesis.voted(l, image.ReplicaID(m.Update.Hard.Vote).Broker())
		}
	}
}

// checkFailure fails the run if a node shuts itself down without cause. The valid causes are a disk fault,
// a fault of an actor, a refused join, and a rejected data directory on a node that was tampered with or
// removed. Only a hang is a cause to ask for a restart.
func (w *world) checkFailure(l *process, err error) {
	n := l.node
	if restart := new(*health.RestartError); errors.As(err, restart) {
		w.expect(l.injector != nil && l.injector.hung, "node %d has had no hang, but says: %v", n.id, err)
		w.exposure[restartsAsked]++
		return
	}
	if w.salvages != nil && w.salvages.hasLostMetadata && damage.Refused(err) { // Its files are newer.
		return
	}
	if n.isRefusedJoin(err) {
		w.exposure[refusedJoins]++
		return
	}
	if n.touched != nil && damage.Refused(err) || (n.out || w.leaving == n) && damage.Refused(err) {
		return
	}
	if !n.disk.faulted && !n.disk.gone && !l.injector.hasStruck() {
		w.violate("node %d gives up without a reason: %v", l.node.id, err)
	}
}
