package server_test

import (
	"crypto/tls"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
)

// TestRenewedCertificatesCountForNewLinks: while two nodes are linked, both get certificates of another authority. The
// link stays, and new ones are made with the new certificates only.
func TestRenewedCertificatesCountForNewLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		var newest atomic.Pointer[tls.Config]
		old := load(t)
		newest.Store(old)
		changing := &tls.Config{
			MinVersion:         tls.VersionTLS13,
			GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return newest.Load(), nil },
		}
		with := func(config *tls.Config) func(*server.Config, *link.Options) {
			return func(c *server.Config, o *link.Options) { c.TLS, o.TLS = config, config }
		}
		a, b, _ := w.pair(with(changing))
		renewed := load(t)
		newest.Store(renewed)
		got := make(chan delivery, 1)
		b.onDeliver(func(d delivery) { got <- d })
		a.peers.Send(2, 1, []*raftpb.Message{appendTo(1, 10)})
		if receive(t, got); a.peers.States()[0].Connects != 1 {
			t.Error("the link was made anew")
		}
		for id, config := range map[int32]*tls.Config{3: changing, 4: renewed} {
			c := w.newNode(id, with(config))
			c.dial(2, b.address)
			until[link.Up](t, c.events)
		}
		late := w.newNode(5, with(old))
		late.dial(2, b.address)
		late.awaitFailure()
	})
}
