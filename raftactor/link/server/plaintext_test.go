package server_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// stage is how far a node is on its way to TLS.
type stage struct {
	tls, allowsPlaintext bool
	secret               string
}

func (s stage) speaksPlaintext() bool { return !s.tls || s.allowsPlaintext }

// newAtStage returns a node that serves every kind of connection. Its discovery answers with the Proof.
func (w *world) newAtStage(id int32, at stage, ca *authority.Authority, log io.Writer) *node {
	n := w.newKnowing(id, at.secret, "", func(c *server.Config, o *link.Options) {
		if o.AllowPlaintext, c.Log = at.allowsPlaintext, zerolog.New(log); at.tls {
			o.TLS = mutual(w.t, ca, hosts("127.0.0.1"))
			c.TLS = o.TLS
		}
		c.Discover = func(d server.Discovery) ([]byte, error) { return []byte{byte(d.Proof)}, nil }
		c.CatchUp = func(context.Context, int32, wal.GroupID, []byte) (applier.SnapshotSource, error) {
			return &chunks{left: 3, size: 1000, closed: make(chan struct{})}, nil
		}
		c.Tunnel = func(context.Context, []byte) (link.Socket, error) {
			ours, theirs := memnet.Pipe("a:1", "b:1")
			_, _ = io.WriteString(theirs, "hello")
			return ours.(link.Socket), theirs.Close()
		}
	})
	own := hello(id)
	own.Raft = n.address
	n.self.Publish(own)
	return n
}

func TestEveryPairOfStagesTalksOrIsRefusedWithItsReason(t *testing.T) {
	var stages []stage
	for _, words := range []string{"", oldWord, newWord, oldWord + " none"} {
		stages = append(stages, stage{false, false, words}, stage{true, true, words}, stage{true, false, words})
	}
	for _, from := range stages {
		for _, to := range stages {
			t.Run(fmt.Sprint(from, to), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { checkStages(t, from, to) })
			})
		}
	}
}

func checkStages(t *testing.T, from, to stage) {
	w, ca, logged := inMemory(t), authority.New(t, "Example"), new(page)
	a, b := w.newAtStage(1, from, ca, io.Discard), w.newAtStage(2, to, ca, logged)
	isOpen := func(s stage) bool { return s.secret == "" || strings.HasSuffix(s.secret, "none") }
	proof, reason := server.Proven, ""
	switch {
	case from.tls && to.tls:
	case !from.speaksPlaintext():
		reason = "does not look like a TLS handshake"
	case !to.speaksPlaintext():
		reason = "requires TLS and this one has no [peer_tls]"
	case from.secret != "" && strings.TrimSuffix(from.secret, " none") == strings.TrimSuffix(to.secret, " none"):
	case isOpen(from) && isOpen(to):
		proof = server.Unauthenticated
	default:
		reason = "peer_secret"
	}
	answer, err := a.peers.Discover(t.Context(), b.address, []byte("?"))
	a.dial(2, b.address)
	if reason != "" {
		a.awaitFailure()
		if last := a.peers.States()[0].LastError; !strings.Contains(last, reason) || !strings.Contains(fmt.Sprint(err), reason) {
			t.Errorf("the link fails with %q and discovery with %v, want %q", last, err, reason)
		}
		if !to.speaksPlaintext() && logged.count("has no [peer_tls]") != 1 {
			t.Errorf("the refusing node logs %s", &logged.text)
		}
		return
	}
	if err != nil || server.Proof(answer[0]) != proof {
		t.Fatalf("discovery: got %v, %v, want the proof %d", answer, err, proof)
	}
	until[link.Up](t, a.events)
	checkAllConnections(t, a, b)
	if logged.count(`"error"`) > 0 {
		t.Errorf("the node logs %s", &logged.text)
	}
}

func checkAllConnections(t *testing.T, a, b *node) {
	arrived := make(chan delivery, 2)
	b.onDeliver(func(d delivery) { arrived <- d })
	a.peers.Send(2, 7, []*raftpb.Message{heartbeat(1), appendTo(5, 100_000)})
	receive(t, arrived)
	receive(t, arrived)
	source, err := a.peers.CatchUp(t.Context(), 2, 7, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	if n := drain(t, source); n != 3 {
		t.Errorf("got %d chunks, want 3", n)
	}
	near, socket := memnet.Pipe("a:1", "b:1")
	if err := a.peers.Tunnel(t.Context(), 2, nil, socket); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(near); string(got) != "hello" {
		t.Errorf("the tunnel has %q, %v", got, err)
	}
}

// Otherwise a wrong certificate would only show in the second restart, and cut its node off then.
func TestARefusedCertificateDoesNotLeadToPlaintext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, both := inMemory(t), stage{true, true, oldWord}
		a, b := w.newAtStage(1, both, authority.New(t, "Example"), io.Discard), w.newAtStage(2, both, authority.New(t, "Example"), io.Discard)
		a.dial(2, b.address)
		a.awaitFailure()
		if last := a.peers.States()[0].LastError; !strings.Contains(last, "certificate") {
			t.Errorf("got %q", last)
		}
	})
}

// A node of 0.5.0 that has a secret hangs up on a TLS handshake without an answer.
func TestAPeerThatHangsUpOnTLSIsDialledWithoutIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ca := inMemory(t), authority.New(t, "Example")
		a := w.newAtStage(1, stage{true, true, oldWord}, ca, io.Discard)
		b := w.newAtStage(2, stage{secret: oldWord}, ca, io.Discard)
		old := &cable{world: w, listener: hangingUpOnTLS{w.newListener()}, to: b.address}
		go old.accept()
		t.Cleanup(old.cut)
		a.dial(2, old.address())
		until[link.Up](t, a.events)
		checkAllConnections(t, a, b)
	})
}

type hangingUpOnTLS struct{ net.Listener }

func (l hangingUpOnTLS) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		first := make([]byte, 1)
		if _, err := conn.Read(first); err == nil && first[0] != secret.TLSHandshake {
			return secret.Rewind(conn, first), nil
		}
		_ = conn.Close()
	}
}
