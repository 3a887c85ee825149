package reconciler

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/link"
)

// The kinds of calls, which are the first byte of their bodies.
const (
	pollCall     = 'p'
	describeCall = 'd'
)

const (
	pollTimeout     = 2 * time.Second
	describeTimeout = 5 * time.Second
)

// ErrNoController is wrapped by the error of a Describe that may succeed when it is repeated.
var ErrNoController = errors.New("the controller cannot be reached")

// ErrOldController is the error of a Describe while the controller has no reconciler.
var ErrOldController = errors.New("the controller runs an older version, which makes no plan")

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

func (a *Actor) onDescribe(c *kit.Context, m Describe) {
	switch leader := a.options.Controller(); {
	case a.controls() || a.standsIn(c.Now()):
		m.ReplyTo.Tell(Described{Report: a.currentReport(c.Now(), m.Preview)})
	case leader == a.options.NodeID || !a.liveness[leader].available:
		m.Refuse(ErrNoController)
	case !a.options.Image().Broker(leader).Reads(image.PlacementFormat):
		m.Refuse(ErrOldController)
	default:
		a.describing[a.call(c, leader, describeCall, m, describeTimeout)] = m
	}
}

func (a *Actor) call(c *kit.Context, node int32, kind byte, body any, timeout time.Duration) (token uint64) {
	token = a.nextToken()
	a.options.Peers.Link(node).Tell(link.Call{
		Node: node, Service: link.ServiceReconciler, Body: append([]byte{kind}, encode(body)...),
		Timeout: timeout, ReplyTo: c.Self(), Token: token,
	})
	return token
}

func encode(value any) []byte {
	data, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v for a %T, want JSON", err, value))
	}
	return data
}

// maybePoll asks all nodes for their usage if it is too old, or older than the last intent.
func (a *Actor) maybePoll(c *kit.Context, in placement.Input, busy bool) {
	u, age := &a.usage, c.Now().Sub(a.usage.polled).Abs()
	for id, node := range in.Nodes {
		busy = busy || node.Available && u.nodes[id] == nil && in.Image.Broker(id).Reads(image.PlacementFormat)
	}
	due := !u.complete || u.placementVersion != in.Image.PlacementVersion() ||
		age >= whileSteady(in.Image) || busy && age >= whileBusy
	if !due || u.poll != nil && c.Now().Sub(u.poll.began).Abs() < 2*pollTimeout {
		return
	}
	u.told = a.report.summary()
	u.poll = &poll{
		began: c.Now(), placementVersion: in.Image.PlacementVersion(), pending: make(map[uint64]int32),
		answers: map[int32]*nodeUsage{a.options.NodeID: a.measure()},
	}
	for _, broker := range in.Image.Brokers() {
		if broker.ID != a.options.NodeID && in.Nodes[broker.ID].Available && broker.Reads(image.PlacementFormat) {
			u.poll.pending[a.call(c, broker.ID, pollCall, u.told, pollTimeout)] = broker.ID
		}
	}
	a.maybeEndPoll(c)
}

func (a *Actor) maybeEndPoll(c *kit.Context) {
	if len(a.usage.poll.pending) == 0 {
		a.usage.endPoll()
		a.reported = time.Time{}
		a.onChange(c)
	}
}

func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	if waiting, is := a.describing[m.Token]; is {
		delete(a.describing, m.Token)
		var described Described
		if err := decode(m, &described.Report); err != nil {
			described.Err = fmt.Errorf("%w: %w", ErrNoController, err)
		}
		waiting.ReplyTo.Tell(described)
	}
	if a.usage.poll == nil {
		return
	}
	if node, is := a.usage.poll.pending[m.Token]; is {
		delete(a.usage.poll.pending, m.Token)
		if answer := new(nodeUsage); decode(m, answer) == nil { // otherwise the node counts as not measured
			a.usage.poll.answers[node] = answer
		}
		a.maybeEndPoll(c)
	}
}

func decode(m link.Returned, into any) error {
	if m.Err != nil {
		return m.Err
	}
	return json.Unmarshal(m.Body, into)
}

func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	answer, err := a.answer(c.Now(), m)
	if err != nil {
		m.Refuse(err)
		return
	}
	m.ReplyTo.Tell(link.Answer{Token: m.Token, Body: encode(answer)})
}

func (a *Actor) answer(now time.Time, m link.Incoming) (any, error) {
	switch {
	case len(m.Body) > 0 && m.Body[0] == pollCall:
		var summary Report
		if err := json.Unmarshal(m.Body[1:], &summary); err != nil {
			return nil, err
		}
		a.options.Latest.store(summary)
		if !a.caughtUp {
			return nil, errors.New("the node has not opened its replicas yet")
		}
		return a.measure(), nil
	case len(m.Body) > 0 && m.Body[0] == describeCall:
		var request Describe
		if err := json.Unmarshal(m.Body[1:], &request); err != nil {
			return nil, err
		}
		if !a.controls() {
			return nil, errors.New("the node is not the controller")
		}
		return a.currentReport(now, request.Preview), nil
	}
	return nil, errors.New("unknown kind of call")
}
