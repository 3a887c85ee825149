package group

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/storage/wal"
)

// TestScripts runs the text scripts in testdata: each command drives cores, and its output is what they
// want done. Run with -rewrite to accept the present output.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := &script{replicas: map[uint64]*replica{}, leaders: map[uint64]uint64{}, down: map[int32]bool{},
			dead: map[int32]bool{}, leaving: map[int32]bool{}}
		datadriven.RunTest(t, path, s.command)
	})
}

type script struct {
	replicas   map[uint64]*replica
	voters     []uint64
	leaders    map[uint64]uint64
	campaignIn bool           // replicas stand for election by themselves
	down       map[int32]bool // nodes
	dead       map[int32]bool // nodes that are down, and do nothing
	leaving    map[int32]bool // nodes
	token      uint64
	trace      strings.Builder
}

func (s *script) command(t *testing.T, d *datadriven.TestData) string {
	s.trace.Reset()
	r := s.target(t, d)
	func() {
		defer func() {
			if reason := recover(); reason != nil {
				fmt.Fprintf(&s.trace, "panic: %v\n", reason)
			}
		}()
		s.run(t, d, r)
	}()
	if s.trace.Len() == 0 {
		return "ok"
	}
	return strings.ReplaceAll(s.trace.String(), "\u00a0", " ") // protobuf makes its errors vary
}

// target returns the replica that a command is for: the one with id=, else the first.
func (s *script) target(t *testing.T, d *datadriven.TestData) *replica {
	return s.replicas[s.named(t, d, "id", 1)]
}

// named returns the replica that an argument names: 3, or w3 for a witness.
func (s *script) named(t *testing.T, d *datadriven.TestData, argument string, otherwise uint64) uint64 {
	if !d.HasArg(argument) {
		return otherwise
	}
	var text string
	d.ScanArgs(t, argument, &text)
	return s.number(t, text)
}

func (s *script) number(t *testing.T, text string) uint64 {
	digits, witness := strings.CutPrefix(text, "w")
	id, err := strconv.ParseUint(digits, 10, 32)
	if err != nil {
		t.Fatal(err)
	}
	if witness {
		return WitnessID(id)
	}
	return id
}

func (s *script) run(t *testing.T, d *datadriven.TestData, r *replica) {
	switch d.Cmd {
	case "stand": // before group: replicas stand for election by themselves
		s.campaignIn = true
	case "node": // node 1 down, node 1 up: all others that are up hear of it; with dead, it loses power
		s.node(t, d)
	case "leave": // the replica resigns; with told, the others know that its node is about to stop
		s.leaving[int32(r.id)] = d.HasArg("told")
		r.core.Resign()
		r.run()
	case "lost": // the replica was given up: all others hear of it
		for _, id := range s.voters {
			if id != r.id {
				s.replicas[id].core.ReplicaLost(r.id, r.core.raft.term)
				s.replicas[id].run()
			}
		}
	case "transfer": // the leadership to a replica
		var to uint64
		d.ScanArgs(t, "to", &to)
		r.core.Transfer(Transfer{To: to})
		r.run()
	case "want": // want 1 2: the replica is told that these are to be the voters
		r.core.Want(Want{Voters: s.numbers(t, d)})
		r.run()
	case "group": // group 1 2 3: boots these voters
		s.group(t, d)
	case "propose": // one request per line
		r.core.Propose(s.requests(d.Input))
		r.run()
	case "appended": // the WAL has written the oldest append
		r.appended()
	case "apply": // the applier has applied the oldest Apply
		r.apply()
	case "storage": // WAL and applier work until nothing is left
		r.storage()
	case "campaign":
		r.core.raft.campaign()
		r.run()
	case "tick":
		s.tick(t, d, r)
	case "probe": // the leader gets its probe acknowledged; only the proposal of the change is shown
		s.probe(t, r)
	case "deliver": // the messages that the replica has sent
		s.deliver(t, d, r)
	case "step": // a message made up
		r.core.Step(s.message(t, d, r.id))
		r.run()
	case "drop":
		fmt.Fprintf(&s.trace, "dropped %d\n", len(r.outbox))
		r.outbox = nil
	case "settle": // everything that can happen without time
		s.settle()
	case "unreachable":
		var peer uint64
		d.ScanArgs(t, "peer", &peer)
		r.core.Unreachable(peer)
		r.run()
	case "crash": // the unit dies; its appends land before the next one loads
		s.crash(r)
	case "power-loss": // appends that have not been answered are lost
		r.die(errors.New("power loss"))
		r.disk.flying = nil
		s.boot(r)
	case "boot": // after a power loss
		s.boot(r)
	case "checkpoint":
		r.checkpoint()
		fmt.Fprintf(&s.trace, "checkpoint at %d\n", r.disk.state.Checkpoint.Index)
	case "corrupt": // changes what is durable
		s.corrupt(t, d, r)
	case "state":
		s.state(r.core)
	default:
		t.Fatalf("no command %q", d.Cmd)
	}
}

func (s *script) group(t *testing.T, d *datadriven.TestData) {
	s.voters = s.numbers(t, d)
	for _, id := range s.voters {
		one := &replica{
			id: id, leaders: s.leaders, trace: &s.trace, passive: !s.campaignIn,
			alive:   func(node int32) bool { return !s.down[node] },
			leaving: func(node int32) bool { return s.leaving[node] },
		}
		s.replicas[id] = one
		s.boot(one)
	}
}

// numbers returns the arguments without a name.
func (s *script) numbers(t *testing.T, d *datadriven.TestData) (numbers []uint64) {
	for _, a := range d.CmdArgs {
		if len(a.Vals) > 0 {
			continue
		}
		numbers = append(numbers, s.number(t, a.Key))
	}
	return numbers
}

func (s *script) node(t *testing.T, d *datadriven.TestData) {
	changed, err := strconv.ParseInt(d.CmdArgs[0].Key, 10, 32)
	if err != nil {
		t.Fatal(err)
	}
	s.down[int32(changed)] = d.HasArg("down")
	if s.dead[int32(changed)] = d.HasArg("dead"); s.dead[int32(changed)] {
		for _, id := range s.voters {
			if int32(id) == int32(changed) {
				s.replicas[id].die(errors.New("power loss"))
				s.replicas[id].disk.flying = nil
			}
		}
	}
	for _, id := range s.voters {
		if int32(id) != int32(changed) && !s.down[int32(id)] {
			s.replicas[id].core.NodeChanged(NodeChanged{Node: int32(changed)})
			s.replicas[id].run()
		}
	}
}

func (s *script) requests(input string) (batch []Propose) {
	for line := range strings.Lines(input) {
		s.token++
		var request any = strings.TrimSpace(line)
		if term, asked := strings.CutPrefix(strings.TrimSpace(line), "confirm"); asked {
			only, _ := strconv.ParseUint(strings.TrimSpace(term), 10, 64) // none stands for any
			request = Confirm{Term: only}
		}
		if least, asked := strings.CutPrefix(strings.TrimSpace(line), "copies "); asked {
			n, _ := strconv.Atoi(least)
			request = AwaitMinISR{MinISR: n}
		}
		batch = append(batch, Propose{Request: request, Token: s.token})
	}
	return batch
}

func (s *script) tick(t *testing.T, d *datadriven.TestData, r *replica) {
	n := 1
	if d.HasArg("n") {
		d.ScanArgs(t, "n", &n)
	}
	for range n {
		r.advance()
		r.core.Tick()
		r.run()
	}
}

// probe runs the exchange that precedes a change of the voters, and stops when the leader has proposed it.
func (s *script) probe(t *testing.T, leader *replica) {
	before := leader.core.reconfiguration.proposed
	for range electionTicks {
		leader.advance()
		leader.core.Tick()
		leader.run()
		leader.storage()
		s.deliverTo(leader, 0)
		for _, id := range s.voters {
			s.replicas[id].storage()
		}
		s.trace.Reset()
		for _, id := range s.voters {
			if id != leader.id {
				s.deliverTo(s.replicas[id], 0)
			}
		}
		if leader.core.reconfiguration.proposed != before {
			return
		}
	}
	t.Fatal("the leader proposes no change")
}

// deliver delivers what a replica has sent, or what it has sent to one other.
func (s *script) deliver(t *testing.T, d *datadriven.TestData, r *replica) {
	s.deliverTo(r, s.named(t, d, "to", 0))
}

// deliverTo delivers what a replica has sent to one other; to all if that is 0.
func (s *script) deliverTo(r *replica, only uint64) {
	sent := r.outbox
	r.outbox = nil
	for _, m := range sent {
		if only != 0 && m.GetTo() != only {
			r.outbox = append(r.outbox, m)
			continue
		}
		s.replicas[m.GetTo()].step(m)
		s.replicas[m.GetTo()].run()
	}
}

func (s *script) crash(r *replica) {
	r.die(errors.New("crashed"))
	var late []uint64
	for len(r.disk.flying) > 0 {
		late = append(late, r.disk.land().Token)
	}
	s.boot(r)
	for _, token := range late {
		r.core.Appended(token)
	}
	r.run()
}

func (s *script) state(c *Core) {
	fmt.Fprintf(&s.trace, "leader=%d term=%d ready=%t last=%d handed=%d applied=%d pending=%d/%d waiters=%d\n",
		c.raft.leader, c.raft.term, c.proposals.preparer != nil, c.log.last, c.log.handed, c.log.applied,
		c.proposals.pending.count, c.proposals.pending.bytes, c.proposals.waiters.len())
	fmt.Fprintf(&s.trace, "tail: after %d/%d, %d entries; appends under way %d, applies under way %d, ticks %t\n",
		c.log.tail.PrevTerm(), c.log.tail.PrevIndex(), len(c.log.tail.All()), c.log.appends.len(), c.log.applies.len(), c.quiescence.awake)
}

func (s *script) boot(r *replica) {
	if err := r.boot(s.voters); err != nil {
		fmt.Fprintf(&s.trace, "refused: %v\n", err)
	}
}

func (s *script) settle() {
	for busy := true; busy; {
		busy = false
		for _, id := range s.voters {
			r := s.replicas[id]
			busy = busy || len(r.disk.flying)+len(r.applies)+len(r.outbox) > 0
			for len(r.disk.flying) > 0 {
				r.appended()
			}
			for len(r.applies) > 0 {
				r.apply()
			}
			sent := r.outbox
			r.outbox = nil
			for _, m := range sent {
				if s.replicas[m.GetTo()] == nil || s.dead[int32(m.GetTo())] {
					continue
				}
				s.replicas[m.GetTo()].step(m)
				s.replicas[m.GetTo()].run()
			}
		}
	}
}

// corrupt tries to boot a replica on a changed state, and then boots it on the right one.
func (s *script) corrupt(t *testing.T, d *datadriven.TestData, r *replica) {
	r.die(errors.New("stopped"))
	good := r.disk.load()
	state := &r.disk.state
	switch d.CmdArgs[0].Key {
	case "term":
		state.Hard.Term = 1
	case "commit":
		state.Hard.Commit = 1000
	case "gap":
		state.Entries = append(state.Entries, wal.Entry{Term: state.Hard.Term, Index: 900})
	case "no-checkpoint":
		state.Checkpoint = wal.Checkpoint{}
	case "membership":
		state.Checkpoint.ConfState = []byte{0xff}
	case "non-member":
		r.id = 9
	default:
		t.Fatalf("no corruption %q", d.CmdArgs[0].Key)
	}
	s.boot(r)
	r.id, r.disk.state = 1, good
	s.boot(r)
}

// message makes a message from the arguments of a command.
func (s *script) message(t *testing.T, d *datadriven.TestData, to uint64) *raftpb.Message {
	var name string
	d.ScanArgs(t, "type", &name)
	kind, ok := raftpb.MessageType_value[name]
	if !ok {
		t.Fatalf("no message type %q", name)
	}
	m := &raftpb.Message{Type: raftpb.MessageType(kind).Enum(), To: &to}
	for name, field := range map[string]**uint64{
		"from": &m.From, "term": &m.Term, "index": &m.Index, "logterm": &m.LogTerm, "commit": &m.Commit,
	} {
		if d.HasArg(name) {
			*field = new(uint64)
			d.ScanArgs(t, name, *field)
		}
	}
	return m
}
