package mirror

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/assigner"
	"github.com/chronik-go/chronik/actors/ops/mirror/operation"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

const (
	tickInterval = 5 * time.Second
	// settleTime gathers the changes of many partitions into one scan, and retryTime paces one that has work
	// left.
	settleTime = 10 * time.Millisecond
	retryTime  = 250 * time.Millisecond
	// maxOperations bounds the open requests. Further ones are refused.
	maxOperations = 64

	mirrorPrefix, operationPrefix = "mirror-", "operation-"
)

// Options holds the dependencies of the actor.
type Options struct {
	Board       *progress.Board
	Connector   site.Connector
	Links       link.Links // nil: there are no other nodes
	MemoryBytes int64      // for the responses of all sources
	// TakesCuts lets the node take cuts for a standby. A simulation cannot, since they run on goroutines.
	TakesCuts bool
	Log       zerolog.Logger
}

// Request has a request of package api carried out. It is answered with Responded.
type Request struct {
	Body    any
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Request) Refuse(err error) { m.ReplyTo.Tell(Responded{Err: err}) }

// Responded answers Request. Body is a pointer to the response that package api names.
type Responded struct {
	Body any
	Err  error
}

// IsReply implements kit.Reply.
func (Responded) IsReply() {}

// scan is the timer message at which the actor compares its children and partitions with the image.
type scan struct{}

var errBusy = errors.New("too many requests about mirrors are open; try again")

// Actor runs the mirrors of a node. See the package comment for its card.
type Actor struct {
	options  Options
	local    site.Local
	nextScan steps.Alarm

	mirrors    map[string]*running
	operations int // that are open
	spawned    int
	reader     reader
	driver     driver
	cuts       map[string]storedCut // by mirror; nil before the first scan

	chunks   *chunks.Leader
	tasks    kit.BackgroundTasks
	cutTasks atomic.Int32
}

// running is the child for a mirror.
type running struct {
	source    string      // see sourceOf
	address   kit.Address // zero while it does not run
	stopping  bool
	restarts  kit.Restarts
	notBefore time.Time
}

// reader has the connections for the last source that api.Read has named.
type reader struct {
	key string // see sourceOf
	site.Source
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, local: site.Local{Env: options.Board.Env}, mirrors: map[string]*running{},
				chunks: chunks.NewLeader(options.Board.Env, nil), driver: driver{busy: map[*partition.Replica]bool{}},
			}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Every(tickInterval, scan{})
		c.Follow(a.local.Metadata, metadata.Subscribe{Who: c.Self()})
		a.scan(c)
	case metadata.ImageChanged, partition.CopyLed:
		a.schedule(c, settleTime)
	case scan:
		a.scan(c)
	case group.Proposed:
		a.onProposed(c, m)
	case Request:
		a.begin(c, m.Body, func(response any, err error) { m.ReplyTo.Tell(Responded{response, err}) })
	case cuts.Take:
		a.onTake(c, m)
	case cutTaskEnded:
		m.Refuse(nil)
	case link.Incoming:
		a.onIncoming(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case kit.Stopped:
		a.reader.Close()
		a.tasks.End()
	}
}

func (a *Actor) isUnused() bool { return a.local.Image().Format() < image.MirrorFormat }

func (a *Actor) schedule(c *kit.Context, after time.Duration) {
	if !a.isUnused() {
		a.nextScan.Within(c, after, scan{})
	}
}

func (a *Actor) scan(c *kit.Context) {
	if a.nextScan.Stop(); a.isUnused() {
		return
	}
	current := a.local.Image()
	if unfinished := a.drive(c, current); unfinished {
		a.schedule(c, retryTime)
	}
	mirrors := image.Mirrors(current)
	a.hold(c, current, mirrors)
	a.runMirrors(c, mirrors)
}

// sourceOf returns what must stay the same for the connections of a mirror.
func sourceOf(mirror *image.Mirror) string {
	return strings.Join(append([]string{mirror.Cluster, mirror.Credentials}, mirror.Seeds...), " ")
}

func (a *Actor) runMirrors(c *kit.Context, mirrors []image.Mirror) {
	for name, child := range kit.InOrder(a.mirrors) {
		at := slices.IndexFunc(mirrors, func(mirror image.Mirror) bool { return mirror.Name == name })
		switch {
		case at >= 0 && sourceOf(&mirrors[at]) == child.source && !child.stopping:
		case child.address.IsZero():
			delete(a.mirrors, name)
			c.Guard(func() { a.options.Board.Forget(name) })
		case !child.stopping:
			child.stopping = true
			c.Stop(child.address)
		}
	}
	for _, mirror := range mirrors {
		child := a.mirrors[mirror.Name]
		if child == nil {
			restarts := kit.Restarts{Limit: kit.NoLimit, Min: settleTime, Max: tickInterval}
			child = &running{source: sourceOf(&mirror), restarts: restarts}
			a.mirrors[mirror.Name] = child
		}
		if pause := child.notBefore.Sub(c.Now()); !child.address.IsZero() {
			child.address.Tell(assigner.Changed{})
		} else if pause > 0 && pause <= tickInterval {
			a.schedule(c, pause)
		} else {
			child.address = c.Spawn(mirrorPrefix+mirror.Name, assigner.Spec(assigner.Options{
				Mirror: mirror, Board: a.options.Board, Connector: a.options.Connector, Local: a.local,
				MemoryBytes: a.options.MemoryBytes, Log: &a.options.Log,
			}))
		}
	}
}

func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	name, isMirror := strings.CutPrefix(m.Who.Name(), mirrorPrefix)
	switch child := a.mirrors[name]; {
	case isMirror && child != nil:
		if child.address = (kit.Address{}); c.Now().Sub(child.notBefore) > time.Minute {
			child.restarts.Healthy()
		}
		pause, _ := child.restarts.Failed(c.Now()) // There is no limit.
		child.notBefore = c.Now().Add(pause)
		a.schedule(c, pause)
	case strings.HasPrefix(m.Who.Name(), operationPrefix):
		a.operations--
	}
}

func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	switch call, ok := operation.Method.Accept(m); {
	case !ok:
	case call.Probe != nil:
		a.begin(c, *call.Probe, func(response any, err error) {
			var answer operation.Answer
			if err == nil {
				answer.Findings = *response.(*operation.Findings)
			}
			operation.Method.Answer(m, answer, err)
		})
	case call.Cut != nil:
		a.serveCutStep(c, m, *call.Cut)
	case call.Offers != nil:
		operation.Method.Answer(m, operation.Answer{Offers: call.Offers.Of(a.local.Replicas)}, nil)
	case call.Report != nil:
		operation.Method.Answer(m, operation.Answer{Reports: a.options.Board.Reports(*call.Report)}, nil)
	default:
		m.Refuse(errors.ErrUnsupported)
	}
}

func (a *Actor) begin(c *kit.Context, request any, respond func(any, error)) {
	if a.operations >= maxOperations {
		respond(nil, errBusy)
		return
	}
	options := operation.Options{
		Request: request, Respond: respond, Board: a.options.Board, Connector: a.options.Connector, Local: a.local,
		Links: a.options.Links, Log: &a.options.Log,
	}
	if read, is := request.(api.Read); is {
		if key := sourceOf(&read.Mirror); a.reader.Connections == nil || a.reader.key != key {
			a.reader.Close() // A read of another source that is still open fails, and is repeated.
			a.reader = reader{key, site.Source{Connections: a.options.Connector.ConnectToSource(read.Mirror)}}
		}
		options.Reader = a.reader.Connections
	}
	a.operations, a.spawned = a.operations+1, a.spawned+1
	c.Spawn(operationPrefix+strconv.Itoa(a.spawned), operation.Spec(options))
}
