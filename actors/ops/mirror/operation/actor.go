package operation

import (
	"cmp"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options holds a request and the dependencies of its actor.
type Options struct {
	// Request is api.Add, api.Change, api.Read, api.Describe or Probe.
	Request any
	// Respond is called exactly once, on any goroutine.
	Respond func(response any, err error)

	Board     *progress.Board
	Connector site.Connector
	// Reader has the connections for api.Read. They outlive the actor, since a comparison takes many requests.
	Reader site.Connections
	Local  site.Local
	Links  link.Links // nil: there are no other nodes
	Log    *zerolog.Logger
}

// Call asks another node for one of its fields: its reports on a mirror, the test of a source, the offers for
// a truncation, or a step of a cut.
type Call struct {
	Report *string         `json:"report,omitempty"` // the name of the mirror; "" for all
	Probe  *Probe          `json:"probe,omitempty"`
	Offers *Offers         `json:"offers,omitempty"`
	Cut    *chunks.Request `json:"cut,omitempty"`
}

// Answer is the response to a Call.
type Answer struct {
	Reports  map[string]progress.Report  `json:"reports,omitempty"`
	Findings Findings                    `json:"findings,omitzero"`
	Offers   []partition.TruncationOffer `json:"offers,omitempty"`
	Cut      chunks.Response             `json:"cut,omitzero"`
}

// Method is the call between nodes.
var Method = link.Method[Call, Answer]{
	Service: link.ServiceMirrors, Request: link.JSON[Call](), Response: link.JSON[Answer](),
}

const (
	reportTimeout = 3 * time.Second
	probeTimeout  = 40 * time.Second
)

// Actor carries out a request. See the package comment for its card.
type Actor struct {
	options   Options
	local     site.Local
	source    site.Source
	responded atomic.Bool
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options, local: options.Local} },
		Log:  options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case kafkaclient.Continuation:
		m(c)
	case kit.Stopped:
		a.source.Close()
		a.interrupt()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	c.OnReplace(a.interrupt)
	var step steps.Step
	var response any
	switch request := a.options.Request.(type) {
	case api.Add:
		work := &addition{Actor: a, request: request}
		step, response = steps.InOrder(work.run, a.local.AwaitPeers), &work.plan
	case api.Change:
		work := &change{Actor: a, request: request}
		step, response = steps.InOrder(work.run, a.local.AwaitPeers), &work.changed
	case api.Read:
		work := &reading{Actor: a, request: request}
		step, response = work.run, &work.records
	case api.Describe:
		status := new(api.Status)
		step, response = a.describe(request.Name, status), status
	case Probe:
		work := &probing{Actor: a, mirror: request.Mirror}
		step, response = work.run, &work.Findings
	default:
		panic(fmt.Sprintf("BUG: got request %T, want one of package api", request))
	}
	step(c, func(c *kit.Context, err error) {
		a.respond(response, err)
		c.Stop(c.Self())
	})
}

func (a *Actor) respond(response any, err error) {
	if !a.responded.Swap(true) {
		a.options.Respond(response, err)
	}
}

func (a *Actor) interrupt() {
	a.respond(nil, fmt.Errorf("the request was interrupted, and may be repeated: %w", kit.ErrOutcomeUnknown))
}

// callOthers returns the step that makes a call to all other nodes, and gives take each outcome.
func (a *Actor) callOthers(call Call, timeout time.Duration, take func(node int32, answer Answer, err error),
) steps.Step {
	brokers := a.local.Image().Brokers()
	return steps.Each(brokers, len(brokers), func(c *kit.Context, broker *image.Broker, done steps.Done) {
		if broker.ID == a.local.NodeID || a.options.Links == nil {
			done(c, nil)
			return
		}
		steps.Ask(c, timeout+time.Second, func(replyTo kit.Address) {
			Method.Within(timeout).Send(a.options.Links, broker.ID, call, replyTo, 0)
		}, func(c *kit.Context, returned link.Returned, late error) {
			answer, err := Method.Result(returned)
			take(broker.ID, answer, cmp.Or(late, err))
			done(c, nil)
		})
	})
}

// describe returns the step that gathers the status. The partitions of a node that does not answer are
// unknown.
func (a *Actor) describe(name string, status *api.Status) steps.Step {
	status.Mirrors = []api.Mirror{}
	reports := map[int32]map[string]progress.Report{}
	gather := a.callOthers(Call{Report: &name}, reportTimeout, func(node int32, answer Answer, _ error) {
		reports[node] = answer.Reports
	})
	if len(image.StoredMirrors(a.local.Image())) == 0 {
		gather = steps.InOrder()
	}
	return steps.InOrder(gather, steps.Now(func(*kit.Context) error {
		current, controller := a.local.Image(), a.local.Controller()
		reports[a.local.NodeID] = a.options.Board.Reports(name)
		for _, mirror := range image.Mirrors(current) {
			if name != "" && mirror.Name != name {
				continue
			}
			var all []progress.Report
			for node, byMirror := range kit.InOrder(reports) {
				if node != controller {
					all = append(all, byMirror[mirror.Name])
				}
			}
			all = append(all, reports[controller][mirror.Name])
			status.Mirrors = append(status.Mirrors, progress.Merge(current, mirror, all))
		}
		if name != "" && len(status.Mirrors) == 0 {
			return errNoMirror(name)
		}
		return nil
	}))
}

func errNoMirror(name string) error {
	return fmt.Errorf("there is no mirror %q; mirror status lists them", name)
}
