package search

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
)

// stepTimeout ends a step that has no result, so that other steps can run.
const stepTimeout = time.Minute

// Actor runs one step. See the package comment for its card.
type Actor struct {
	socket  net.Conn
	query   Query
	decoder Decoder
	replyTo kit.Address // zero once the caller has its reply
	// requests returns the number of Kafka requests that the node has served.
	requests func() int64
}

// Spec returns the specification of an actor that runs query and sends Found to replyTo. The actor owns
// socket, a Kafka connection to this node. The function requests returns the number of requests that the node
// has served; the step slows down while that number grows quickly. The decoder may be nil.
func Spec(
	socket net.Conn, query Query, decoder Decoder, replyTo kit.Address, requests func() int64,
	log *zerolog.Logger,
) kit.Spec {
	return kit.Spec{
		Log: log,
		New: func() kit.Actor {
			return &Actor{socket: socket, query: query, decoder: decoder, replyTo: replyTo, requests: requests}
		},
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case stepped:
		a.answer(m.found)
		c.Stop(c.Self())
	case kit.Stopping:
		_ = a.socket.Close() // the goroutine ends with it
		a.answer(Found{Err: kit.ErrStopped})
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	socket := a.socket
	c.OnReplace(func() { _ = socket.Close() }) // the goroutine ends with it
	c.After(stepTimeout, stepped{found: Found{Err: context.DeadlineExceeded}})
	a.query.Parts = slices.Clone(a.query.Parts) // the step writes how far it has come into them
	filter, err := a.query.check()
	if err != nil {
		a.answer(Found{Err: err})
		c.Stop(c.Self())
		return
	}
	one := &step{
		socket: a.socket, query: a.query, filter: filter, decoder: a.decoder, to: c.Self(),
		cpuThrottle: newCPUThrottle(a.requests),
	}
	go one.run()
}

func (a *Actor) answer(found Found) {
	to := a.replyTo
	a.replyTo = kit.Address{}
	if !to.IsZero() {
		to.Tell(found)
	}
}

// Bounds of a query.
const (
	maxHits  = 1000
	maxParts = 100_000
	maxCut   = 8 << 20
)

// check validates the query and compiles its filter.
func (q *Query) check() (none compiledFilter, err error) {
	if q.Most < 1 || q.Most > maxHits || q.Cut < 0 || q.Cut > maxCut || len(q.Parts) > maxParts {
		return none, fmt.Errorf("a search for %d records in %d ranges with %d bytes of each is not possible",
			q.Most, len(q.Parts), q.Cut)
	}
	for i := range q.Parts {
		if one := &q.Parts[i]; one.From < 0 || len(one.Hits) > 0 {
			return none, fmt.Errorf("partition %d cannot be searched from offset %d", one.Partition, one.From)
		}
		q.Parts[i].Problem, q.Parts[i].Unevaluated = 0, 0
	}
	return q.Filter.compile()
}
