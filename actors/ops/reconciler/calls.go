package reconciler

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/link"
)

// The kinds of calls, which are the first byte of their bodies.
const (
	pollCall     = 'p'
	describeCall = 'd'
)

var (
	// pollMethod tells a node the summary of the controller's report, and asks for its usage.
	pollMethod = link.Method[pollRequest, *nodeUsage]{
		Service: link.ServiceReconciler, Timeout: pollTimeout,
		Request: link.JSON[pollRequest](pollCall), Response: link.JSON[*nodeUsage](),
	}
	describeMethod = link.Method[Describe, Report]{
		Service: link.ServiceReconciler, Timeout: 5 * time.Second,
		Request: link.JSON[Describe](describeCall), Response: link.JSON[Report](),
	}
)

type pollRequest struct {
	Report
	Arrivals placement.Arrivals `json:"arrivals,omitempty"`
}

const pollTimeout = 2 * time.Second

// ErrNoController is wrapped by the error of a Describe that may succeed when it is repeated.
var ErrNoController = errors.New("the controller cannot be reached")

// Describe asks for the controller's Report. Any node answers it, exactly once, with Described.
type Describe struct {
	// Preview also lists, as Held, the moves that the reconciler would make if automatic moves were on.
	Preview bool        `json:"preview"`
	ReplyTo kit.Address `json:"-"`
}

// Refuse implements kit.Request.
func (m Describe) Refuse(err error) { m.ReplyTo.Tell(Described{Err: err}) }

// Described answers Describe.
type Described struct {
	Report Report
	Err    error
}

// IsReply implements kit.Reply.
func (Described) IsReply() {}

// DescribeAt asks another node for its Report, without the actor of this one. Only the controller has one.
func DescribeAt(ctx context.Context, links link.Links, node int32, preview bool) (Report, error) {
	return describeMethod.Call(ctx, links, node, Describe{Preview: preview})
}

func (a *Actor) onDescribe(c *kit.Context, m Describe) {
	if a.options.Peers == nil && a.controls() { // Without peers a poll ends at once, so the report is current.
		if a.maybePoll(c, a.input(c.Now()), placement.Plan{}, true) {
			a.maybeEndPoll(c)
		}
	}
	switch leader := a.options.Controller(); {
	case a.controls():
		m.ReplyTo.Tell(Described{Report: a.currentReport(c.Now(), m.Preview)})
	case leader == a.options.NodeID || !a.liveness[leader].available:
		m.Refuse(ErrNoController)
	default:
		token := a.nextToken()
		a.describing[token] = m
		describeMethod.Send(a.options.Routes, leader, m, c.Self(), token)
	}
}

// maybePoll asks all nodes for their usage if it is too old, or older than the last intent, or if they have
// to learn of the arrivals of a plan. It reports whether a poll has begun; maybeEndPoll has to follow that.
func (a *Actor) maybePoll(c *kit.Context, in placement.Input, plan placement.Plan, busy bool) bool {
	u, age := &a.usage, c.Now().Sub(a.usage.polled).Abs()
	for id, node := range in.Nodes {
		isUnknown := u.nodes[id] == nil || u.nodes[id].isOpening
		busy = busy || node.Available && isUnknown
	}
	due := !u.complete || u.placementVersion != in.Image.PlacementVersion() ||
		age >= whileSteady(in.Image) || busy && age >= whileBusy || !u.hasAnnounced(plan.Arrivals)
	if !due || u.poll != nil && c.Now().Sub(u.poll.began).Abs() < 2*pollTimeout {
		return false
	}
	u.told = a.report.summary()
	a.options.Moves.Expect(plan.Arrivals[a.options.NodeID])
	u.poll = &poll{
		began: c.Now(), placementVersion: in.Image.PlacementVersion(), pending: make(map[uint64]int32),
		answers: map[int32]*nodeUsage{a.options.NodeID: a.measure()}, arrivals: plan.Arrivals,
	}
	for _, broker := range in.Image.Brokers() {
		if broker.ID != a.options.NodeID && in.Nodes[broker.ID].Available {
			token := a.nextToken()
			u.poll.pending[token] = broker.ID
			request := pollRequest{u.told, plan.Arrivals[broker.ID]}
			pollMethod.Send(a.options.Routes, broker.ID, request, c.Self(), token)
		}
	}
	return true
}

func (a *Actor) maybeEndPoll(c *kit.Context) {
	if len(a.usage.poll.pending) == 0 {
		held := a.usage.poll.held
		a.usage.endPoll()
		if held != nil && a.usage.hasAnnounced(held.Arrivals) && a.controls() && len(a.submitted) == 0 {
			a.submitPlan(c, held.image, held.Plan)
		}
		a.reported = time.Time{}
		a.onChange(c)
	}
}

func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	if waiting, is := a.describing[m.Token]; is {
		delete(a.describing, m.Token)
		report, err := describeMethod.Result(m)
		if err != nil {
			err = fmt.Errorf("%w: %w", ErrNoController, err)
		}
		waiting.ReplyTo.Tell(Described{Report: report, Err: err})
	}
	if a.usage.poll == nil {
		return
	}
	if node, is := a.usage.poll.pending[m.Token]; is {
		delete(a.usage.poll.pending, m.Token)
		if answer, err := pollMethod.Result(m); err == nil && answer != nil { // otherwise it counts as not measured
			a.usage.poll.answers[node] = answer
		}
		a.maybeEndPoll(c)
	}
}

func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	if len(m.Body) > 0 && m.Body[0] == pollCall {
		pollMethod.Serve(m, a.answerPoll)
		return
	}
	describeMethod.Serve(m, func(request Describe) (Report, error) {
		if !a.controls() {
			return Report{}, errors.New("the node is not the controller")
		}
		return a.currentReport(c.Now(), request.Preview), nil
	})
}

func (a *Actor) answerPoll(request pollRequest) (*nodeUsage, error) {
	a.options.Latest.store(request.Report)
	a.options.Moves.Expect(request.Arrivals)
	if !a.caughtUp {
		return nil, errors.New("the node does not know its replicas yet")
	}
	return a.measure(), nil
}
