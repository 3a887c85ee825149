package console

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Limits on the running and queued search steps of one node. A step usually takes less than a second, so a
// queued step runs before its page times out.
const (
	maxSearches = 2
	maxWaiting  = 30
)

var errSearches = errors.New("too many people search at once; try again in a moment")

// searches are the steps that run, and those that wait for their turn.
type searches struct {
	running int
	waiting []Search
}

const searchKind = "search-"

func (a *Actor) onSearch(c *kit.Context, m Search) {
	switch {
	case a.searches.running < maxSearches:
		a.search(c, m)
	case len(a.searches.waiting) < maxWaiting:
		a.searches.waiting = append(a.searches.waiting, m)
	default:
		m.Refuse(errSearches)
	}
}

// search begins a step. It reads through a connection of the person who searches.
func (a *Actor) search(c *kit.Context, m Search) {
	a.searches.running++
	ours, theirs := memnet.Pipe(m.Who.Address, Address(a.options.NodeID))
	a.options.Tunnel.Tell(tunnel.Enter{Who: tunnel.Client(m.Who), Listener: image.Inside, Socket: theirs})
	a.spawned++
	var decoder search.Decoder
	if m.Query.Registry == a.options.Registry.Name() {
		subjects := SubjectsOf(a.options.Shared.Env.Image(), m.Query.Topic)
		decoder = a.options.Registry.Decoder(m.Who, subjects, c.Now())
	}
	step := search.Spec(ours, m.Query, decoder, m.ReplyTo, a.options.Shared.Metrics.Answered, &a.options.Log)
	c.Spawn(searchKind+strconv.FormatUint(a.spawned, 10), step)
}

// onTerminated starts the next queued step when a step has ended.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if !strings.HasPrefix(m.Who.Name(), searchKind) {
		return
	}
	a.searches.running--
	if len(a.searches.waiting) > 0 {
		next := a.searches.waiting[0]
		a.searches.waiting = a.searches.waiting[1:]
		a.search(c, next)
	}
}

// refuse fails all queued steps.
func (s *searches) refuse() {
	for _, one := range s.waiting {
		one.Refuse(kit.ErrStopped)
	}
	s.waiting = nil
}

var searchMethod = tunnel.NewMethod(link.JSON[search.Query](), link.JSON[search.Found]())

// onSearchCall runs a search step for a console user on another node.
func (a *Actor) onSearchCall(c *kit.Context, m link.Incoming, who Person) {
	if query, ok := searchMethod.Accept(m); ok {
		a.onSearch(c, Search{Who: who, Query: query, ReplyTo: kit.AddressFor("search", func(message any) {
			if found, is := message.(search.Found); is {
				searchMethod.Answer(m, found, found.Err)
			}
		})})
	}
}

// Search runs one step of a search on node, which should lead the query's partitions, with the permissions of
// who. A step usually takes less than a second. The caller must not use query afterwards.
func (h *Host) Search(ctx context.Context, who Person, node int32, query search.Query) (search.Found, error) {
	if node != h.NodeID {
		call := tunnel.Call{Kind: tunnel.SearchCall, Who: tunnel.Client(who)}
		return tunnel.CallPeer(ctx, h.Links, node, call, searchMethod, query)
	}
	found, err := link.Await[search.Found](ctx, func(replyTo kit.Address) {
		h.Actor.Tell(Search{Who: who, Query: query, ReplyTo: replyTo})
	})
	return found, cmp.Or(err, found.Err)
}
