package sim

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// The usual clients use publicTopic. Each partition of archiveTopic has a record of archiveAge.
var publicTopic, archiveTopic = topic{"events", 2, 3}, topic{"archive", 3, 3}

const (
	archiveAge    = 30 * 24 * time.Hour
	sweepInterval = 2 * time.Second // log.retention_check_interval
)

// The keys of world.exposure, which counts how often the policy was put to the test.
const (
	weakLeaderships  = "leaderships of nodes whose file would delete"
	weakRefusals     = "refusals by nodes whose file would allow"
	refusalsOfGuest  = "refusals of a guest"
	refusalsOfDeputy = "refusals of a former super user"
	refusalsAtExtra  = "refusals at an extra listener"
	disconnects      = "disconnects without a login"
	closedListeners  = "dials of a closed listener"
	refusedJoins     = "refused joins"
)

// seedsToMeet says within how many seeds each situation must have occurred.
var seedsToMeet = map[string]int{
	weakLeaderships: 3, weakRefusals: 3, refusalsOfGuest: 3, disconnects: 3, closedListeners: 3,
	refusalsOfDeputy: 16, refusalsAtExtra: 16, refusedJoins: 16,
}

// policyFaults come on top of the faults of machines. Each start of a node draws a new file.
func policyFaults() []fault {
	return []fault{
		{"restart with another file", 20, (*nemesis).stop},
		{"node added", 12, (*nemesis).addNode},
		{"disk replaced", 12, (*nemesis).replaceSpareDisk},
		{"policy panic", 15, func(n *nemesis) bool { return n.panicPolicy(n.one()) }},
		{"controller crash", 5, (*nemesis).crashController},
		{"lagging image", 8, (*nemesis).delayImage},
	}
}

// TestPolicySeeds gives joining, restarting and wiped nodes random files. No record may be lost, and no
// request let in, that the policy of the cluster keeps or refuses.
func TestPolicySeeds(t *testing.T) {
	if *onlyPeople {
		t.Skip("these runs have no operators")
	}
	testSeeds(t, policyOptions, seeds(24, 3))
}

func TestPolicySeedIsReplayed(t *testing.T) {
	skipIfShort(t)
	o := policyOptions(*firstSeed)
	o.digest = true
	if first, second := simulate(t, o), simulate(t, o); first.digest != second.digest {
		t.Errorf("seed %d: got digests %x and %x, want the same", o.seed, first.digest, second.digest)
	}
}

func policyOptions(seed uint64) options {
	o := options{
		seed: seed, nodes: 3, spare: 5, randomFiles: true, topics: []topic{publicTopic}, script: runPolicy,
		length: 3 * time.Minute, pace: 6 * time.Second, idleFactor: 3,
		repairAfter: config.Default().Reconciler.RepairAfter,
		configure:   func(c *config.Config) { c.Log.RetentionCheckInterval = sweepInterval },
	}
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

// expectExposure fails a test whose seeds have passed without meeting what they are for.
func (s *total) expectExposure(t *testing.T) {
	for situation, count := range s.exposure {
		if count == 0 && s.seeds >= max(seedsToMeet[situation], mirrorSituations[situation]) {
			t.Errorf("got no %s in %d seeds, want some", situation, s.seeds)
		}
	}
}

func runPolicy(w *world) {
	for situation := range seedsToMeet {
		w.exposure[situation] = 0
	}
	w.form()
	w.fillArchive()
	guest, deputy := w.addUser("guest"), w.addUser("deputy")
	if w.publish(publicTopic.name); w.broken != nil {
		return
	}
	w.clients = []client{newPlain(w, 0), newIdempotent(w, 0), newTransactional(w, 0), newCommitter(w, 0)}
	for _, n := range w.nodes {
		w.clients = append(w.clients, newProber(n, guest, deputy))
	}
	for _, c := range w.clients {
		c.begin()
	}
	for _, place := range placesOf([]topic{publicTopic, archiveTopic}) {
		w.watchRetention(place, hint{}, hint{})
	}
	w.keepers = new(keepersOf(w.options.seed))
	w.nemesis.begin()
	w.pass(w.options.length)
	w.nemesis.end()
	for _, n := range w.nodes {
		if n.policyFile.lacksListener() {
			n.crash("it gets the listener that it lacks")
			n.restart(0)
		}
	}
	w.converge(stillTime)
	for _, c := range w.clients {
		c.finish()
	}
	w.must("all nodes serve and all clients have finished", w.settled)
	w.eventually(recoveryTimeout, w.retentionDifference)
	w.checkEnd()
	for _, place := range placesOf([]topic{archiveTopic}) {
		records := 0
		w.readToEnd(&caller{world: w, name: "end"}, place, func(*broker.Record) { records++ })
		w.expect(records > 0, "%s has lost its records", nameOf(place))
	}
}

// maybeChangeFile draws the file of a node that is about to start. Often the node's policy actor then panics
// while it stores that file. After the faults, all files have the listener of the cluster.
func (n *node) maybeChangeFile() {
	w := n.world
	if w.keepers == nil {
		return
	}
	if n.policyFile = w.keepers.draw(w.scheduler.random, n.id); w.nemesis.over && n.policyFile.lacksListener() {
		n.policyFile.listeners = withLogin
	}
	w.log("node %d gets the file %q", n.id, n.policyFile.lines())
	if w.scheduler.chance(0.3) {
		w.nemesis.later(0, w.scheduler.about(100*time.Millisecond), func() { w.nemesis.panicPolicy(n) })
	}
}

func (n *nemesis) panicPolicy(target *node) bool {
	if target.process == nil {
		return false
	}
	n.world.log("the policy actor of node %d panics", target.id)
	target.process.broker.Child("policy").Tell(injectedPanic{})
	return true
}

// isRefusedJoin reports whether an added node has ended because it lacks the listener, and has named that.
func (n *node) isRefusedJoin(err error) bool {
	return n.policyFile.lacksListener() && int(n.id) > n.world.options.nodes &&
		strings.Contains(err.Error(), "cannot join") && strings.Contains(err.Error(), "SCRAM-SHA-256")
}

func (w *world) fillArchive() {
	w.addTopic(archiveTopic)
	w.options.topics = []topic{publicTopic} // Transactions write to all of these, and only this one is read back.
	c, written := &caller{world: w, name: "archivist"}, int32(0)
	var write func(place history.Place)
	write = func(place history.Place) {
		records := []broker.Record{{Value: []byte("old"), Timestamp: w.scheduler.now.Add(-archiveAge)}}
		c.ask(c.node(place), func(replyTo kit.Address) any {
			return broker.Produce{Topic: place.Topic, Partition: place.Partition, Records: records, ReplyTo: replyTo}
		}, func(message any, _ error) {
			if m, is := message.(broker.Produced); is && m.Err == nil {
				written++
			} else {
				c.again(func() { write(place) })
			}
		})
	}
	for _, place := range placesOf([]topic{archiveTopic}) {
		write(place)
	}
	w.must("the old records are written", func() bool { return written == archiveTopic.partitions })
}

func (w *world) addUser(name string) *account {
	user, admin := &account{name: name}, &userAdmin{caller: caller{world: w, name: "clerk"}}
	w.accounts = append(w.accounts, user)
	admin.setPassword(user, admin.password())
	w.must("the user is created", user.sure)
	return user
}

// publish lets everybody describe a topic, and waits until all nodes know that.
func (w *world) publish(name string) {
	r := kmsg.NewPtrCreateACLsRequest()
	r.Version, r.Creations = 2, []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: name, Principal: "User:*", Host: "*",
		ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Operation:           kmsg.ACLOperationDescribe, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}
	created, is := w.responseOf(w.cluster[0], r).(*kmsg.CreateACLsResponse)
	w.expect(is && created.Results[0].ErrorCode == 0, "got %+v, want an ACL", created)
	w.pass(time.Second)
}

// responseOf runs until a node has answered a request. It returns nil if the request has failed.
func (w *world) responseOf(n *node, request kmsg.Request) (response kmsg.Response) {
	c, answered := &caller{world: w, name: "operator"}, false
	c.request(n.id, request, func(body kmsg.Response, _ error) { response, answered = body, true })
	w.must("the request is answered", func() bool { return answered })
	return response
}

// watchRetention fails the run when a replica of a partition has deleted anything. It counts a leadership
// once that has lasted from one look to the next, and so through a retention sweep.
func (w *world) watchRetention(place history.Place, previous, counted hint) {
	for _, n := range w.nodes {
		if view := n.view(place); view != nil && view.Start() > 0 {
			w.violate("node %d has deleted the records of %s before %d", n.id, nameOf(place), view.Start())
		}
	}
	leader := w.hints[place]
	if place.Topic == archiveTopic.name && leader == previous && leader != counted {
		if n := w.nodes[leader.node-1]; n.process != nil && n.process.serving && n.policyFile.wouldDelete() {
			w.exposure[weakLeaderships]++
			counted = leader
		}
	}
	w.scheduler.after(sweepInterval, func() { w.watchRetention(place, leader, counted) })
}

// retentionDifference returns "" if all nodes report the same retention time, and neither the first files nor
// the present ones name a longer one.
func (w *world) retentionDifference() string {
	var values []string
	allowed := []string{"-1", fmt.Sprint((90 * 24 * time.Hour).Milliseconds())}
	for _, n := range w.cluster {
		r := kmsg.NewPtrDescribeConfigsRequest()
		r.Version, r.Resources = 4, []kmsg.DescribeConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: archiveTopic.name,
			ConfigNames: []string{"retention.ms"},
		}}
		described, is := w.responseOf(n, r).(*kmsg.DescribeConfigsResponse)
		if !is || len(described.Resources[0].Configs) != 1 {
			return fmt.Sprintf("node %d describes the retention as %+v", n.id, described)
		}
		values = append(values, *described.Resources[0].Configs[0].Value)
		if n.policyFile.settings[retentionTime] == stricter {
			allowed = allowed[:1]
		}
	}
	if slices.Min(values) != slices.Max(values) || !slices.Contains(allowed, values[0]) {
		return fmt.Sprintf("the nodes have the retention.ms %v, want one of %v on all", values, allowed)
	}
	return ""
}
