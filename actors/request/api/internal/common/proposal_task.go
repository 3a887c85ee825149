package common

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Proposal is one request to the Raft group of a local replica, together with its outcome.
type Proposal struct {
	Replica *partition.Replica
	Request any // of package partition
	Result  any
	Code    protocol.Code // REQUEST_TIMED_OUT until the Raft group replies
}

// RejectedProposal returns a proposal that has already failed with code and is not sent.
func RejectedProposal(code protocol.Code) Proposal { return Proposal{Code: code} }

// ProposalTask is the task of a request that goes to the Raft groups of several partitions. Partitions are
// independent: one may fail while others succeed.
type ProposalTask struct {
	Env     *request.Env
	Timeout time.Duration
	Items   []Proposal
	byToken map[uint64]int // index into items
}

// Start implements call.Task.
func (p *ProposalTask) Start(q *call.Questions) {
	p.byToken = make(map[uint64]int, len(p.Items))
	for i := range p.Items {
		item := &p.Items[i]
		if item.Replica == nil {
			continue
		}
		if p.Env.Redirects(item.Replica) {
			item.Code = protocol.NotLeaderOrFollower
			continue
		}
		p.propose(q, i, item.Request)
	}
}

// Continue follows the proposal that was sent with token by another, whose outcome replaces its own.
func (p *ProposalTask) Continue(q *call.Questions, token uint64, request any) {
	p.propose(q, p.byToken[token], request)
}

func (p *ProposalTask) propose(q *call.Questions, index int, request any) {
	p.Items[index].Code = protocol.RequestTimedOut
	token := q.Ask(p.Items[index].Replica.Core, func(replyTo kit.Address, token uint64) kit.Request {
		return group.Propose{Request: request, ReplyTo: replyTo, Token: token}
	})
	p.byToken[token] = index
}

// Answer implements call.Task.
func (p *ProposalTask) Answer(_ *call.Questions, reply any) {
	proposed, is := reply.(group.Proposed)
	if !is {
		return
	}
	item := p.Item(proposed.Token)
	item.Result, item.Code = proposed.Result, codeOfProposal(proposed.Err)
}

// Item returns the proposal that was sent with token.
func (p *ProposalTask) Item(token uint64) *Proposal { return &p.Items[p.byToken[token]] }

// Deadline implements call.Task.
func (p *ProposalTask) Deadline() time.Duration { return p.Timeout }
