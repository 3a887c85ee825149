package server_test

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func connections(count int) func(*server.Config, *link.Options) {
	return func(_ *server.Config, o *link.Options) { o.Connections, o.Silence = count, link.DefaultSilence }
}

// sendAppends sends appends of groups whose ids are three apart, like those that one of three nodes leads.
// It returns when all have arrived in the order of their group.
func sendAppends(t *testing.T, a, b *node, groups, each, size int) {
	t.Helper()
	arrived := make(chan delivery, groups*each)
	b.onDeliver(func(d delivery) { arrived <- d })
	for index := range uint64(each) {
		m := []*raftpb.Message{appendTo(index+1, size)}
		for group := range groups {
			if !a.peers.Send(2, wal.GroupID(3*group+1), m) {
				t.Fatal("got a message dropped")
			}
		}
	}
	next := map[wal.GroupID]uint64{}
	for left := groups * each; left > 0; {
		d := receive(t, arrived)
		for _, m := range d.messages {
			if m.GetIndex() != next[d.group] || len(m.Entries[0].Data) != size {
				t.Fatalf("group %d: got the append after %d, want that after %d", d.group, m.GetIndex(), next[d.group])
			}
			next[d.group]++
			left--
		}
	}
}

func TestConnectionsAddTheirRates(t *testing.T) {
	took := map[int]time.Duration{}
	for _, count := range []int{1, 4} {
		synctest.Test(t, func(t *testing.T) {
			w := inMemory(t)
			a, b, _ := w.pair(w.over(4<<20), connections(count))
			begin := time.Now()
			sendAppends(t, a, b, 96, 16, 32<<10)
			took[count] = time.Since(begin)
			expectFirstConnection(t, a)
		})
	}
	t.Logf("48 MiB at 4 MiB/s for each connection: %v", took)
	if took[4]*7 > took[1]*2 {
		t.Errorf("got %v, want four connections to be at least 3.5 times as fast as one", took)
	}
}

// One frame takes five times as long as a bulk connection may stall.
func TestHeartbeatsDoNotWaitForAppends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		a, b, _ := w.pair(w.over(1<<20), connections(1))
		arrived := make(chan raftpb.MessageType, 2)
		b.onDeliver(func(d delivery) { arrived <- d.messages[0].GetType() })
		a.peers.Send(2, 1, []*raftpb.Message{appendTo(1, 11<<20)})
		time.Sleep(time.Second)
		begin := time.Now()
		a.peers.Send(2, 1, []*raftpb.Message{heartbeat(0)})
		if got := <-arrived; got != raftpb.MsgHeartbeat || time.Since(begin) != 0 {
			t.Errorf("got %v after %v, want the heartbeat at once", got, time.Since(begin))
		}
		if got := receive(t, arrived); got != raftpb.MsgApp {
			t.Errorf("got %v, want the append", got)
		}
		expectFirstConnection(t, a)
	})
}

// faulty is a connection whose writes can be made to vanish.
type faulty struct {
	net.Conn
	lost atomic.Bool
}

func (f *faulty) Write(b []byte) (int, error) {
	if f.lost.Load() {
		return len(b), nil
	}
	return f.Conn.Write(b)
}

// faultyPair returns linked nodes, and the control connection and the four bulk connections of the link.
func faultyPair(t *testing.T) (a, b *node, conns []*faulty) {
	w, dialled := inMemory(t), make(chan *faulty, 64)
	a, b, _ = w.pair(connections(2), func(_ *server.Config, o *link.Options) {
		o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := w.dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			f := &faulty{Conn: c}
			dialled <- f
			return f, nil
		}
	})
	for time.Sleep(time.Second); len(dialled) > 0; {
		conns = append(conns, <-dialled)
	}
	if len(conns) != 5 {
		t.Fatalf("got %d connections, want 5", len(conns))
	}
	return a, b, conns
}

func TestEachConnectionThatFailsEndsTheLink(t *testing.T) {
	const stall = 4*link.DefaultSilence + 2*link.BeatEvery
	for i := range 5 {
		for _, fault := range []string{"closed", "stalled in use", "stalled while idle"} {
			t.Run(fmt.Sprint(i, " ", fault), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					a, b, conns := faultyPair(t)
					within := time.Duration(0)
					switch conns[i].lost.Store(true); fault {
					case "closed":
						_ = conns[i].Close()
					case "stalled in use":
						within = stall
						for group := range wal.GroupID(8) {
							a.peers.Send(2, group, []*raftpb.Message{appendTo(1, 10)})
						}
						a.peers.SendCommit(2, wire.Commit{})
						a.peers.Link(2).Tell(link.Call{Body: make([]byte, 2*wire.Large), ReplyTo: a.returned.Address})
					default:
						within = 15*time.Second + stall
					}
					begin := time.Now()
					for synctest.Wait(); a.peers.Alive(2) && time.Since(begin) <= within; {
						time.Sleep(10 * time.Millisecond)
					}
					if took := time.Since(begin); took > within {
						t.Fatalf("the link is up after %v", took)
					}
					down := until[link.Down](t, a.events)
					if strings.Contains(down.Err.Error(), "silent") == (fault == "closed") {
						t.Errorf("got %v", down.Err)
					}
					until[link.Up](t, a.events)
					sendAppends(t, a, b, 8, 2, 10)
				})
			})
		}
	}
}

// Which of the bulk connections has the small messages depends on the order in which they were dialled.
func TestAStallOfSmallMessagesIsFoundLikeSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _, conns := faultyPair(t)
		for _, conn := range conns[1:] {
			conn.lost.Store(true)
		}
		a.peers.SendCommit(2, wire.Commit{})
		begin := time.Now()
		until[link.Down](t, a.events)
		if took := time.Since(begin); took > link.DefaultSilence+2*link.BeatEvery {
			t.Errorf("the link was up for %v", took)
		}
	})
}

func TestALinkWithoutItsBulkConnectionsIsNotUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		var dials atomic.Int32
		a, b := w.newNode(1, connections(1), func(_ *server.Config, o *link.Options) {
			o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				if dials.Add(1) == 3 {
					<-ctx.Done()
				}
				return w.dial(ctx, network, address)
			}
		}), w.newNode(2)
		a.dial(2, b.address)
		if a.awaitFailure(); !strings.Contains(a.peers.States()[0].LastError, "bulk connection") {
			t.Errorf("got %+v", a.peers.States())
		}
		until[link.Up](t, a.events)
	})
}

func TestBulkConnectionsAreAuthenticated(t *testing.T) {
	for _, words := range [][2]string{{oldWord, oldWord}, {"", oldWord + " none"}, {oldWord + " none", ""}} {
		synctest.Test(t, func(t *testing.T) {
			w := inMemory(t)
			a, b := w.newKnowing(1, words[0], "", connections(3)), w.newKnowing(2, words[1], "")
			a.dial(2, b.address)
			until[link.Up](t, a.events)
			sendAppends(t, a, b, 8, 2, 100<<10)
			time.Sleep(patience)
			expectFirstConnection(t, a)
		})
	}
}

func TestABulkConnectionJoinsOnlyItsOwnSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ca, own := inMemory(t), authority.New(t, "Company"), hello(3)
		n, certified := w.certifiedNode(1, ca, map[int32][]string{3: {"three:1"}}), mutual(t, ca, hosts("three"))
		welcome, err := w.exchange(n, certified, wire.ControlMethod, wire.Item{Kind: wire.Greet, Hello: &own, Number: wire.GreetNumber(1, 1)})
		if err != nil {
			t.Fatal(err)
		}
		for name, change := range map[string]func(*joining){
			"certificate": func(j *joining) { j.config = mutual(t, ca, hosts("app")) },
			"node":        func(j *joining) { j.hello.Node++ },
			"process":     func(j *joining) { j.hello.Instance++ },
			"session":     func(j *joining) { j.session++ },
			"receiver":    func(j *joining) { j.receiver++ },
			"nothing":     func(*joining) {},
		} {
			j := joining{certified, own, welcome.Number, hello(1).Instance}
			change(&j)
			if got := j.join(w, n); (got == wire.Join) != (name == "nothing") {
				t.Errorf("another %s: got an item of kind %d", name, got)
			}
		}
	})
}

// joining is what a bulk connection presents.
type joining struct {
	config            *tls.Config
	hello             link.Hello
	session, receiver uint64
}

// join returns the kind of the answer. The connection stays open, or the session would end.
func (j joining) join(w *world, to *node) wire.Kind {
	socket, err := w.dial(w.t.Context(), "tcp", to.address)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = socket.Close() })
	config := j.config.Clone()
	config.ServerName, config.NextProtos = "127.0.0.1", []string{"h2"}
	secured := tls.Client(socket, config)
	_, err = secured.Write([]byte(wire.BulkPreface))
	conn, answer := wire.NewConn(secured), new(wire.Frame)
	err = errors.Join(err, conn.SendMsg(&wire.Frame{Items: []wire.Item{{
		Kind: wire.Request, Hello: &j.hello, Number: j.session, Body: binary.BigEndian.AppendUint64(nil, j.receiver),
	}}}))
	if err = errors.Join(err, conn.RecvMsg(answer)); err != nil {
		w.t.Fatal(err)
	}
	return answer.Items[0].Kind
}
