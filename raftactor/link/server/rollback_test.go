package server_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/datadir"
)

var errOlder = errors.New("older copy")

// past is a node's memory of one other node.
type past struct {
	mark datadir.Mark // of its own directory

	mu    sync.Mutex
	seen  datadir.Mark
	noted chan datadir.Mark
}

func (p *past) Mark() datadir.Mark { return p.mark }

func (p *past) Verify(seen datadir.Mark, _ int32) error {
	if seen.Frame > p.mark.Frame {
		return errOlder
	}
	return nil
}

func (p *past) Seen(int32, string) datadir.Mark {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.seen
}

func (p *past) Note(_ int32, _ string, m datadir.Mark) { p.noted <- m }

func remembering(p *past) func(*server.Config, *link.Options) {
	return func(_ *server.Config, o *link.Options) { o.Past = p }
}

// serveRemembering starts the server again with the links, which track the WAL positions of peers.
func (n *node) serveRemembering() {
	n.t.Helper()
	n.stop(n.server)
	n.config.Peers = n.peers
	n.serve()
}

// TestANodeIsToldWhatPeersRememberOfIt: before anything else, so that one with an older copy of its
// directory never gives a vote; and one that is whole tells how far it has come.
func TestANodeIsToldWhatPeersRememberOfIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		for _, older := range []bool{false, true} {
			remembers := &past{seen: datadir.Mark{Starts: 2, Frame: 50}, noted: make(chan datadir.Mark, 100)}
			asks := &past{mark: datadir.Mark{Starts: 3, Frame: 60}}
			if older {
				asks.mark.Frame = 40
			}
			b := w.newNode(2, remembering(remembers))
			b.serveRemembering()
			a := w.newNode(1, remembering(asks))
			a.dial(2, b.address)
			if older {
				if refused := until[link.Refused](t, a.events); !errors.Is(refused.Err, errOlder) {
					t.Errorf("got %v, want that the directory is older", refused.Err)
				}
				continue
			}
			until[link.Up](t, a.events)
			if got := receive(t, remembers.noted); got != asks.mark {
				t.Errorf("got %+v noted, want %+v", got, asks.mark)
			}
		}
	})
}

// TestNodesThatDoNotRememberAreLinkedAsEver: builds from before marks neither send nor take them.
func TestNodesThatDoNotRememberAreLinkedAsEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		with := remembering(&past{mark: datadir.Mark{Starts: 1, Frame: 1}, noted: make(chan datadir.Mark, 100)})
		for _, dials := range []bool{true, false} {
			a, b := w.newNode(1), w.newNode(2, with)
			if dials {
				a, b = w.newNode(1, with), w.newNode(2)
			}
			b.serveRemembering()
			a.dial(2, b.address)
			until[link.Up](t, a.events)
		}
	})
}

// TestANodeAsksThoseOfItsClusterThatItTurnsAway: its directory may be from before they joined. Nobody else can stop
// it that way.
func TestANodeAsksThoseOfItsClusterThatItTurnsAway(t *testing.T) {
	for name, c := range map[string]struct {
		cluster                 string
		frame                   uint64 // that the other remembers; the directory has 60
		retired, renewed, stops bool
	}{
		"older copy":        {cluster: "ours", frame: 70, stops: true},
		"whole":             {cluster: "ours", frame: 60},
		"taken out":         {cluster: "ours", frame: 70, retired: true},
		"another cluster":   {cluster: "theirs", frame: 70},
		"another directory": {cluster: "ours", frame: 70, renewed: true},
		"no cluster":        {frame: 70},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := inMemory(t)
				attempts := make(chan struct{}, 100)
				alone := w.newNode(1, remembering(&past{mark: datadir.Mark{Starts: 1, Frame: 60}}),
					func(config *server.Config, _ *link.Options) {
						self := config.Self
						config.Known = func(int32) bool { return false }
						config.TrustsPosition = func(int32) bool {
							if c.renewed { // between the question and its answer
								h := self.Hello()
								h.Directory += "+"
								self.Publish(h)
							}
							return !c.retired
						}
					})
				alone.serveRemembering()
				other := w.newNode(2, remembering(&past{seen: datadir.Mark{Starts: 1, Frame: c.frame}}),
					func(_ *server.Config, o *link.Options) {
						o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
							attempts <- struct{}{}
							return w.dial(ctx, network, address)
						}
					})
				for n, cluster := range map[*node]string{alone: "ours", other: c.cluster} {
					h := n.self.Hello()
					h.Cluster = cluster
					n.self.Publish(h)
				}
				other.dial(1, alone.address)
				if refused := until[link.Refused](t, alone.events); errors.Is(refused.Err, errOlder) {
					t.Fatal("got a mark before it was asked for")
				}
				if c.stops {
					if refused := until[link.Refused](t, alone.events); !errors.Is(refused.Err, errOlder) {
						t.Errorf("got %v, want that the directory is older", refused.Err)
					}
					return
				}
				for range 3 { // the second one is over when the third begins
					receive(t, attempts)
				}
				alone.events.Address.Tell(link.Refused{})
				if refused := until[link.Refused](t, alone.events); refused.Err != nil {
					t.Errorf("got %v, want no further reason", refused.Err)
				}
			})
		})
	}
}
