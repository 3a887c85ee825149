package server_test

import (
	"bytes"
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	oldWord = "6f1c0e9a5b7d4c2188aa01f3"
	newWord = "02be77d1c3e94f60b5d2a9e8"
)

// page is a log that tests read.
type page struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (p *page) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text.Write(b)
}

func (p *page) count(text string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Count(p.text.String(), text)
}

// newKnowing returns a node that knows a secret, at an address where there may have been one before.
func (w *world) newKnowing(id int32, words, address string, change ...func(*server.Config, *link.Options)) *node {
	t := w.t
	t.Helper()
	known, err := secret.Parse(words)
	if err != nil {
		t.Fatal(err)
	}
	change = append(change, func(c *server.Config, o *link.Options) {
		o.Secret = known
		if address != "" {
			c.Address = address
		}
	})
	n := w.newNode(id, change...)
	n.serveRemembering()
	return n
}

func TestNodesThatKnowTheSecretAreLinked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		a := w.newKnowing(1, oldWord, "")
		b := w.newKnowing(2, oldWord, "", func(c *server.Config, _ *link.Options) {
			c.CatchUp = func(context.Context, int32, wal.GroupID, []byte) (applier.SnapshotSource, error) {
				return &chunks{left: 3, size: 100_000, closed: make(chan struct{})}, nil
			}
		})
		a.dial(2, b.address)
		until[link.Up](t, a.events)
		source, err := a.peers.CatchUp(t.Context(), 2, 7, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer source.Close()
		if n := drain(t, source); n != 3 {
			t.Errorf("got %d chunks, want 3", n)
		}
	})
}

func drain(t *testing.T, source applier.SnapshotSource) (chunks int) {
	t.Helper()
	for ; ; chunks++ {
		if _, err := source.Next(); err == io.EOF {
			return chunks
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

// TestWhoDoesNotKnowTheSecretIsToldSo: both sides say what to do.
func TestWhoDoesNotKnowTheSecretIsToldSo(t *testing.T) {
	for name, test := range map[string]struct{ dials, listens, logged, heard string }{
		"another secret":           {newWord, oldWord, "has another peer_secret: give all", "has another peer_secret: give all"},
		"none where there is one":  {"", oldWord, "has no peer_secret: give it", "asks for a peer_secret and this one has none"},
		"one where there is none":  {newWord, "", "", "has no peer_secret: give it"},
		"none, but another before": {newWord + " none", oldWord, "has another peer_secret: give all", "has another peer_secret"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := inMemory(t)
				var logged page
				b := w.newKnowing(2, test.listens, "", func(c *server.Config, _ *link.Options) { c.Log = zerolog.New(&logged) })
				a := w.newKnowing(1, test.dials, "")
				a.dial(2, b.address)
				refused := until[link.Refused](t, a.events)
				if !strings.Contains(refused.Err.Error(), test.heard) {
					t.Errorf("got %q, want %q in it", refused.Err, test.heard)
				}
				synctest.Wait() // the other side writes its line a moment later
				if test.logged != "" && logged.count(test.logged) != 1 {
					t.Errorf("got %d lines with %q, want 1: %s", logged.count(test.logged), test.logged, logged.text.String())
				}
				if logged.count(oldWord)+logged.count(newWord) > 0 || strings.Contains(refused.Err.Error(), oldWord) {
					t.Error("a secret is in the log")
				}
				if b.peers.Alive(1) || a.peers.Alive(2) {
					t.Error("got a link, want none")
				}
			})
		})
	}
}

// TestARunningClusterGetsASecretNodeByNode, and another one after that: whenever one node was started again,
// every node still has links to all others.
func TestARunningClusterGetsASecretNodeByNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		nodes := []*node{w.newKnowing(1, "", ""), w.newKnowing(2, "", ""), w.newKnowing(3, "", "")}
		for _, n := range nodes {
			n.dialAll(nodes)
		}
		for _, words := range []string{
			oldWord + " none", oldWord, // two rounds: from none to the first secret
			newWord + " " + oldWord, newWord, // and to the next one
			newWord + " none", "", // and back to none
		} {
			for i, old := range nodes {
				old.system.Shutdown()
				nodes[i] = w.newKnowing(old.id, words, old.address)
				nodes[i].dialAll(nodes)
				for _, n := range nodes {
					n.awaitLinks(len(nodes) - 1)
				}
			}
		}
	})
}

func (n *node) dialAll(nodes []*node) {
	for _, other := range nodes {
		if other.id != n.id {
			n.dial(other.id, other.address)
		}
	}
}

// awaitLinks waits until a node has so many links, all of them to processes that run.
func (n *node) awaitLinks(want int) {
	n.t.Helper()
	synctest.Wait() // until the links to a process that has ended are down
	linked := func() bool {
		return len(slices.DeleteFunc(n.peers.States(), func(s link.Status) bool { return s.Phase != link.Linked })) == want
	}
	if !eventually(linked) {
		n.t.Fatalf("node %d: got %+v, want %d links", n.id, n.peers.States(), want)
	}
}

// forger passes on what it gets, with one word exchanged for another of the same length.
func (w *world) forger(to, word, other string) (address string) {
	l := w.newListener()
	pass := func(to, from net.Conn) {
		defer to.Close()
		b := make([]byte, 64<<10)
		for {
			n, err := from.Read(b)
			if err != nil {
				return
			}
			if _, err := to.Write(bytes.ReplaceAll(b[:n], []byte(word), []byte(other))); err != nil {
				return
			}
		}
	}
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			far, err := w.dial(context.Background(), "tcp", to)
			if err != nil {
				_ = near.Close()
				continue
			}
			go pass(near, far)
			go pass(far, near)
		}
	}()
	return l.Addr().String()
}

// TestAHelloCannotBeChangedOnTheWay, in either direction. Without a secret it can.
func TestAHelloCannotBeChangedOnTheWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		for _, words := range []string{"", oldWord} {
			for _, directory := range []string{"directory-1", "directory-2"} {
				a, b := w.newKnowing(1, words, ""), w.newKnowing(2, words, "")
				a.dial(2, w.forger(b.address, directory, "directory-9"))
				if words == "" {
					until[link.Up](t, a.events)
					continue
				}
				a.awaitFailure()
				a.events.ExpectNone(t)
				if a.peers.Alive(2) {
					t.Errorf("got a link although %s was exchanged", directory)
				}
			}
		}
	})
}
