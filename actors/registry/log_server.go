package registry

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

const (
	// maxProposals bounds the requests that wait for the Raft group. Further ones get link.ErrBusy.
	maxProposals = 1024
	// priorityTime is how long the other nodes wait for a node that has lost a conflict.
	priorityTime = 2 * time.Second
)

var (
	errNoReplica   = errors.New("the node has no open replica of " + Topic)
	errNoLeader    = errors.New("the topic " + Topic + " has no leader")
	errNoPriority  = errors.New("the writes of other nodes come first")
	errTransaction = errors.New("a client has an open transaction in " + Topic +
		"; chronik-server transaction list names it")
	errDiskLow = errors.New("the disk of the leader of " + Topic + " is almost full")
)

// logServer is the actor that serves this node's replica of the topic to the registry actors of all nodes.
type logServer struct {
	options   Options
	lastToken uint64
	proposals kit.Pending[uint64, proposal]

	// contenders are the nodes that wait to append, in order of arrival. Only the first one may append.
	// Without this queue, the leader's own writers would win every conflict, since they see each record first.
	contenders []int32
	priority   kit.Reminder
}

// proposal is a call that waits for the Raft group.
type proposal struct {
	call      link.Incoming
	operation operation
	replica   *partition.Replica
}

// LogServerSpec returns how to spawn the actor that answers the calls of link.ServiceRegistry. That actor
// does not use Options.Store.
func LogServerSpec(options Options) kit.Spec {
	return kit.Spec{
		Log: &options.Log,
		New: func() kit.Actor {
			return &logServer{options: options}
		},
		Hang: kit.HangPolicy{Then: kit.Replace, Disk: true},
	}
}

// Receive implements kit.Actor.
func (s *logServer) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case link.Incoming:
		s.onIncoming(c, m)
	case group.Proposed:
		s.onProposed(c, m)
	case priorityExpired:
		s.onPriorityExpired(c)
	}
}

func (s *logServer) onIncoming(c *kit.Context, m link.Incoming) {
	for _, expired := range s.proposals.Expire(c.Now()) {
		expired.call.Refuse(link.ErrTimeout)
	}
	f, err := logMethod.Request.Decode(m.Body)
	request, payload := f.header, f.payload
	p := proposal{call: m, operation: request.Operation, replica: s.options.replica(request.Group)}
	switch {
	case err != nil:
		refuse(m, err)
	case p.replica == nil:
		m.Refuse(errNoReplica)
	case p.operation == opRead:
		s.read(p, request.Next)
	case p.operation == opYield:
		s.dequeue(c, m.From)
		respond(m, responseHeader{}, nil)
	case !p.replica.Leadership().Ready:
		m.Refuse(errNoLeader)
	case p.operation == opConfirm && s.options.Links == nil: // No other node can have become the leader.
		s.respondAsLeader(p)
	case p.operation == opConfirm:
		s.propose(c, p, group.Confirm{})
	case p.operation == opAppend:
		s.append(c, p, request.Next, payload)
	default:
		refuse(m, fmt.Errorf("unknown operation %d", p.operation))
	}
}

func respond(m link.Incoming, header responseHeader, payload []byte) {
	logMethod.Answer(m, frame[responseHeader]{header, payload}, nil)
}

// refuse answers with an error that a retry would not remove.
func refuse(m link.Incoming, err error) {
	respond(m, responseHeader{Refused: true}, []byte(err.Error()))
}

func (s *logServer) read(p proposal, from protocol.Offset) {
	header, batches, err := readCommitted(p.replica.View(), from)
	if err != nil {
		refuse(p.call, fmt.Errorf("node %d, offset %d: %w", s.options.Node, from, err))
		return
	}
	header.Emptied = s.isEmptied(p.replica)
	respond(p.call, header, batches)
	releaseBuffer(batches)
}

func (s *logServer) isEmptied(replica *partition.Replica) bool {
	return recordedTopicID(s.options.Image()) != "" && replica.View().End() == 0 && replica.Leadership().Ready
}

// respondAsLeader loads the view before it checks the leadership, because a replica that is rebuilt gives up
// its leadership before it publishes a shorter log.
func (s *logServer) respondAsLeader(p proposal) {
	view := p.replica.View()
	if !p.replica.Leadership().Ready {
		p.call.Refuse(errNoLeader)
		return
	}
	header := responseHeader{Start: view.Start(), End: view.LastStable(), Emptied: s.isEmptied(p.replica)}
	respond(p.call, header, nil)
}

// append makes the checks of a Produce request with acks=all, and proposes the batch at its target offset.
func (s *logServer) append(c *kit.Context, p proposal, at protocol.Offset, payload []byte) {
	b, err := batch.Check(payload, p.replica.Config().MaxMessageBytes)
	view, have, want := p.replica.View(), p.replica.InSync(), p.replica.MinInSync()
	switch {
	case err != nil:
		refuse(p.call, err)
	case p.replica.LacksSpace():
		refuse(p.call, errDiskLow)
	case have < want:
		p.call.Refuse(fmt.Errorf("%d replicas of %s are in sync, and %d have to be", have, Topic, want))
	case view.LastStable() < view.End():
		p.call.Refuse(errTransaction)
	case at < view.End():
		s.enqueue(c, p.call.From)
		s.respondAsLeader(p)
	case len(s.contenders) > 0 && s.contenders[0] != p.call.From:
		s.enqueue(c, p.call.From)
		p.call.Refuse(errNoPriority)
	default:
		s.enqueue(c, p.call.From)
		b.SetPlace(at)
		s.propose(c, p, partition.Append{Batch: b})
	}
}

func (s *logServer) propose(c *kit.Context, p proposal, request any) {
	if s.proposals.Len() >= maxProposals {
		p.call.Refuse(link.ErrBusy)
		return
	}
	s.lastToken++
	s.proposals.Add(s.lastToken, p, c.Now().Add(RequestTimeout))
	group.Call(p.replica.Core, 0, group.Propose{
		Request: request, Group: p.replica.Group, ReplyTo: c.Self(), Token: s.lastToken,
	})
}

func (s *logServer) onProposed(c *kit.Context, m group.Proposed) {
	p, waits := s.proposals.Take(m.Token)
	if !waits {
		return
	}
	if m.Err != nil {
		p.call.Refuse(m.Err)
		return
	}
	if p.operation == opAppend {
		s.dequeue(c, p.call.From)
	}
	s.respondAsLeader(p)
}

func (s *logServer) enqueue(c *kit.Context, node int32) {
	if slices.Contains(s.contenders, node) {
		return
	}
	if s.contenders = append(s.contenders, node); len(s.contenders) == 1 {
		s.priority.Set(c, priorityTime, priorityExpired{})
	}
}

func (s *logServer) dequeue(c *kit.Context, node int32) {
	index := slices.Index(s.contenders, node)
	if index < 0 {
		return
	}
	if s.contenders = slices.Delete(s.contenders, index, index+1); index > 0 {
		return
	}
	if s.priority.Stop(); len(s.contenders) > 0 {
		s.priority.Set(c, priorityTime, priorityExpired{})
	}
}

func (s *logServer) onPriorityExpired(c *kit.Context) {
	if len(s.contenders) > 0 {
		s.dequeue(c, s.contenders[0])
	}
}
