//test:race

package catchup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// world is a catchup between a probe for its group and one for its applier.
type world struct {
	t              *testing.T
	system         *kit.System
	parent, target *kittest.Probe
	line           *AdmissionQueue
	host           kit.Address // has the line
	opened         chan []byte // what the machine has reported as its state
	source         *chunks
}

func newWorld(t *testing.T, source *chunks) *world {
	system := kit.NewSystem(kit.SystemConfig{})
	t.Cleanup(system.Shutdown)
	return newWorldIn(t, system, source)
}

func newWorldIn(t *testing.T, system *kit.System, source *chunks) *world {
	w := &world{
		t: t, system: system, parent: kittest.NewProbe(system, "group"), target: kittest.NewProbe(system, "applier"),
		line: NewAdmissionQueue(1), opened: make(chan []byte, 1), source: source,
	}
	w.host = system.Spawn("host", kit.Spec{New: func() kit.Actor { return host{w.line} }})
	return w
}

// host has a line and nothing else.
type host struct{ line *AdmissionQueue }

// Receive implements kit.Actor.
func (h host) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case Enter:
		h.line.Enter(m.Who)
	case Leave:
		h.line.Leave(m.Who)
	}
}

func (w *world) start(name string) kit.Address {
	return w.parent.Spawn(w.t, name, Spec(Config{
		Group: 5, From: 2, Applier: w.target.Address, Admission: w.host,
		Open: func(_ context.Context, node int32, group wal.GroupID, have []byte) (applier.SnapshotSource, error) {
			if node != 2 || group != 5 {
				return nil, fmt.Errorf("asked node %d for group %d", node, group)
			}
			w.opened <- have
			return w.source, nil
		},
	}))
}

// chunks is a source out of memory.
type chunks struct {
	all    [][]byte
	err    error // at the end; nil stands for io.EOF
	closed chan struct{}
}

func sourceOf(h header, all ...string) *chunks {
	p := &chunks{all: [][]byte{h.encode()}, closed: make(chan struct{})}
	for _, one := range all {
		p.all = append(p.all, []byte(one))
	}
	return p
}

func (p *chunks) Next() ([]byte, error) {
	if len(p.all) == 0 {
		if p.err != nil {
			return nil, p.err
		}
		return nil, io.EOF
	}
	one := p.all[0]
	p.all = p.all[1:]
	return one, nil
}

func (p *chunks) Close() { close(p.closed) }

// take answers the next chunk that the machine gets.
func (w *world) take(want string, first bool, err error) {
	w.t.Helper()
	m := kittest.Expect[applier.Take](w.t, w.target, kittest.Deadline)
	if string(m.Chunk) != want || m.First != first {
		w.t.Fatalf("got chunk %q, first: %t, want %q, %t", m.Chunk, m.First, want, first)
	}
	m.ReplyTo.Tell(applier.Taken{Token: m.Token, Err: err})
}

func (w *world) begin() {
	w.t.Helper()
	w.start("catchup")
	have := kittest.Expect[applier.Have](w.t, w.target, kittest.Deadline)
	have.ReplyTo.Tell(applier.Held{Have: []byte("a little")})
	if got := string(<-w.opened); got != "a little" {
		w.t.Fatalf("asked for what is missing beyond %q", got)
	}
}

func TestASnapshotIsFetchedChunkByChunk(t *testing.T) {
	h := header{index: 40, term: 3, conf: []byte("members")}
	w := newWorld(t, sourceOf(h, "a", "b", "c", "d", "e", "f"))
	w.begin()
	for i, chunk := range []string{"a", "b", "c", "d", "e", "f"} {
		w.take(chunk, i == 0, nil)
	}
	finish := kittest.Expect[applier.Finish](t, w.target, kittest.Deadline)
	finish.ReplyTo.Tell(applier.Finished{Machine: []byte("state")})
	got := kittest.Expect[Done](t, w.parent, kittest.Deadline)
	if got.Err != nil || got.Index != 40 || got.Term != 3 || string(got.ConfState) != "members" ||
		string(got.Machine) != "state" {
		t.Fatalf("got %+v", got)
	}
	<-w.source.closed
}

// TestTheReaderWaitsForTheMachine: no more than window chunks are on their way, however fast the other node is.
func TestTheReaderWaitsForTheMachine(t *testing.T) {
	source := sourceOf(header{index: 1, term: 1, conf: []byte("m")}, "a", "b", "c", "d", "e", "f", "g", "h")
	w := newWorld(t, source)
	w.begin()
	var waiting []applier.Take
	for range window {
		waiting = append(waiting, kittest.Expect[applier.Take](t, w.target, kittest.Deadline))
	}
	w.target.ExpectNone(t)
	for _, m := range waiting {
		m.ReplyTo.Tell(applier.Taken{Token: m.Token})
	}
	for _, chunk := range []string{"e", "f", "g", "h"} {
		w.take(chunk, false, nil)
	}
	kittest.Expect[applier.Finish](t, w.target, kittest.Deadline)
}

// TestAMachineWithoutRoomIsLeftAlone: others have its place meanwhile.
func TestAMachineWithoutRoomIsLeftAlone(t *testing.T) {
	system, clock := kittest.NewInline(t)
	w := newWorldIn(t, system, nil)
	full := errors.New("no room")
	w.start("catchup")
	kittest.Expect[applier.Have](t, w.target, kittest.Deadline).ReplyTo.Tell(applier.Held{Err: full})
	w.start("another")
	kittest.Expect[applier.Have](t, w.target, kittest.Deadline)
	clock.Advance(refusedFor - time.Second)
	w.parent.ExpectNone(t)
	clock.Advance(time.Second)
	if got := kittest.Expect[Done](t, w.parent, kittest.Deadline); !errors.Is(got.Err, full) {
		t.Errorf("got %+v, want the reason", got)
	}
}

func TestWhatGoesWrongIsTold(t *testing.T) {
	broken := errors.New("broken")
	for name, c := range map[string]struct {
		source *chunks
		take   error
		want   error
	}{
		"stream":  {&chunks{err: broken, closed: make(chan struct{})}, nil, broken},
		"chunk":   {sourceOf(header{index: 9, term: 1, conf: []byte("m")}, "a"), broken, broken},
		"nothing": {sourceOf(header{index: 9, term: 1, conf: []byte("m")}), nil, errEmpty},
		"no head": {&chunks{all: [][]byte{{7}}, closed: make(chan struct{})}, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, c.source)
			w.begin()
			if c.take != nil {
				w.take("a", true, c.take)
			}
			got := kittest.Expect[Done](t, w.parent, kittest.Deadline)
			if got.Err == nil || c.want != nil && !errors.Is(got.Err, c.want) {
				t.Fatalf("got %v, want %v", got.Err, c.want)
			}
		})
	}
}

// TestFetchesWaitInLine: the next one begins when the one before is over, whichever way that came about, and
// who is gone is passed over.
func TestFetchesWaitInLine(t *testing.T) {
	system, _ := kittest.NewInline(t)
	w := newWorldIn(t, system, nil)
	var fetches []kit.Address
	for i := range 4 {
		fetches = append(fetches, w.start(fmt.Sprintf("catchup-%d", i)))
	}
	end := func(i int) {
		t.Helper()
		if err := w.system.StopAndWait(t.Context(), fetches[i]); err != nil {
			t.Fatal(err)
		}
	}
	begins := func(i int) {
		t.Helper()
		if got := kittest.Expect[applier.Have](t, w.target, kittest.Deadline); !got.ReplyTo.Equal(fetches[i]) {
			t.Fatalf("got %v first, want fetch %d", got.ReplyTo.ID(), i)
		}
		w.target.ExpectNone(t)
	}
	begins(0)
	end(1)
	end(0)
	begins(2)
	end(2)
	begins(3)
	end(3)
	if len(w.line.running)+len(w.line.waiting) != 0 {
		t.Fatalf("got %+v at the end, want nobody in line", w.line)
	}
}
