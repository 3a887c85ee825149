package replicamanager

import (
	"crypto/rand"
	"math/bits"
	"reflect"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// modelState is one state of the model of reassignment.
type modelState struct {
	log     *modelImage // the controller's image
	seen    [6]uint8    // by node: the position of its image in the log
	reports uint64      // bits for model.requests: reports that may arrive at any time, and any number of times

	members  membership // committed
	proposed membership // zero unless a change is in the log and not committed
	current  replicaSet // the replicas that have all committed entries

	leader, deposed modelLeader
	down            uint8 // the node that is down, or 0
	changes, faults uint8 // how many are left
}

func (s modelState) proposing() bool { return s.proposed != membership{} }

// modelLeader is what a leader's group and manager hold in memory.
type modelLeader struct {
	node       uint8 // 0: there is no leader
	replica    replicaSet
	want       uint8 // the position of the image from which the group has its target
	wantValid  bool  // that target names the present term
	validated  uint8 // 1 + the position of the first target that names the present term; 0: none
	barrier    uint8 // 1 + the position that a read barrier has read; 0: none runs
	announced  announcedMembers
	confirming uint64 // reports that wait for a quorum to confirm the leader
}

// announcedMembers is the last group.MembersChanged that the manager has received.
type announcedMembers struct {
	membership
	changing bool
	want     uint8
}

// replicaSet has a bit for each of model.replicas.
type replicaSet uint16

type membership struct{ voters, outgoing, learners replicaSet }

func (m membership) voting() replicaSet { return m.voters | m.outgoing }
func (m membership) all() replicaSet    { return m.voting() | m.learners }

func (m membership) quorum(of replicaSet) bool {
	majority := func(voters replicaSet) bool {
		return 2*bits.OnesCount16(uint16(voters&of)) > bits.OnesCount16(uint16(voters))
	}
	return majority(m.voters) && (m.outgoing == 0 || majority(m.outgoing))
}

// modelImage is an image together with the metadata log that led to it.
type modelImage struct {
	image     *image.Image
	partition image.Partition
	listed    replicaSet          // replicas and witnesses
	history   []*modelImage       // ends with this image
	after     map[int]*modelImage // by request; this image if the request changes nothing
}

func (i *modelImage) position() uint8 { return uint8(len(i.history) - 1) }

// runs reports whether a node with this image runs a replica. A witness goes before a replica with data.
func (i *modelImage) runs(replica image.ReplicaID) bool {
	if witness, is := i.partition.WitnessOn(replica.Broker()); is {
		return witness == replica
	}
	return slices.Contains(i.partition.Replicas, replica)
}

// model numbers the replicas and requests of a search, so that states are small and comparable.
type model struct {
	t         *testing.T
	off       rule
	nodes     uint8
	planner   *controller.Planner
	first     modelState
	replicas  []uint64
	on        [6]replicaSet // by node
	witnesses replicaSet
	requests  []any // the operator's first, then reports
	operator  int   // the number of the operator's requests
}

func newModel(t *testing.T, s scenario, off rule) *model {
	planner, err := controller.NewPlanner(1, nil, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	m := &model{t: t, off: off, nodes: uint8(s.nodes), planner: planner}
	for _, target := range s.targets {
		m.request(controller.ReassignPartition{Topic: "a", Brokers: target, AllowRFChange: true})
	}
	if s.witness != 0 {
		m.request(seatOf(&metadatapb.Seat{Broker: &s.witness}))
	}
	m.operator = len(m.requests)
	w := newWorld(t)
	w.useEpochs(s.nodes)
	create := topicOf("a", topic(1), s.start...)
	if len(s.start) == image.ReplicasWithWitness {
		create.GetCreateTopic().Partitions[0].Witness = new(int32(3))
	}
	w.apply(create)
	log := m.newImage(w.image, nil)
	m.first = modelState{
		log: log, members: membership{voters: log.listed}, current: log.listed, changes: s.changes, faults: s.faults,
	}
	return m
}

func (m *model) newImage(i *image.Image, history []*modelImage) *modelImage {
	p := i.Topic("a").Partitions[0]
	next := &modelImage{image: i, partition: p, after: map[int]*modelImage{}}
	for _, replica := range slices.Concat(p.Replicas, p.Witnesses()) {
		next.listed |= m.bit(uint64(replica))
	}
	next.history = append(slices.Clone(history), next)
	return next
}

// submit returns the image after the controller has handled a request.
func (m *model) submit(to *modelImage, number int) *modelImage {
	if next := to.after[number]; next != nil {
		return next
	}
	request, result := m.requests[number], to.image
	if completion, is := request.(controller.CompleteReassignment); is && m.off == controllerEpoch {
		completion.Epoch = to.partition.Epoch
		request = completion
	}
	if command, is := request.(*metadatapb.Command); is {
		result, _ = to.image.Apply(command) // A rejected command leaves the partition as it is.
	} else if plan, err := m.planner.Plan(to.image, request); err == nil {
		result = plan.Next
	}
	next := m.newImage(result, to.history)
	if reflect.DeepEqual(next.partition, to.partition) {
		next = to
	}
	to.after[number] = next
	return next
}

// request returns the bit of a request.
func (m *model) request(request any) uint64 {
	at := slices.IndexFunc(m.requests, func(known any) bool { return reflect.DeepEqual(known, request) })
	if at < 0 {
		at, m.requests = len(m.requests), append(m.requests, request)
	}
	if at >= 64 {
		m.t.Fatal("the scenario has too many requests")
	}
	return 1 << at
}

func (m *model) bit(replica uint64) replicaSet {
	if at := slices.Index(m.replicas, replica); at >= 0 {
		return 1 << at
	}
	bit := replicaSet(1) << len(m.replicas)
	if bit == 0 {
		m.t.Fatal("the scenario has too many replicas")
	}
	m.replicas = append(m.replicas, replica)
	m.on[brokerOf(replica)] |= bit
	if image.ReplicaID(replica).Witness() {
		m.witnesses |= bit
	}
	return bit
}

func (m *model) ids(set replicaSet) []uint64 {
	ids := make([]uint64, 0, bits.OnesCount16(uint16(set)))
	for at, replica := range m.replicas {
		if set&(1<<at) != 0 {
			ids = append(ids, replica)
		}
	}
	slices.Sort(ids)
	return ids
}

func brokerOf(replica uint64) int32 { return image.ReplicaID(replica).Broker() }
