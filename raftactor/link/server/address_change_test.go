package server_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor/link"
)

// staysLinked fails the test if the link of a node to a peer is down at any time in the next seconds.
func staysLinked(t *testing.T, from *node, to int32) {
	t.Helper()
	for range 300 {
		if time.Sleep(10 * time.Millisecond); !from.peers.Alive(to) {
			t.Fatal("the link was replaced")
		}
	}
}

func TestAMisdirectedHelloReplacesNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, _ := inMemory(t).pair()
		a.dial(3, b.address)
		staysLinked(t, a, 2)
	})
}

func TestACopyOfALinkedNodeIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		a, b := w.newNode(1), w.newNode(2)
		b.stop(b.server)
		b.config.Peers = b.peers
		b.serve()
		a.dial(2, b.address)
		until[link.Up](t, a.events)
		b.dial(1, a.address)
		until[link.Up](t, b.events)
		copied, duplicate := w.newNode(3), a.peers.Self().Hello()
		duplicate.Raft, duplicate.Instance = "elsewhere:5001", duplicate.Instance+100
		copied.peers.Self().Publish(duplicate)
		copied.dial(2, b.address)
		got := kittest.Expect[link.Refused](t, copied.events, kittest.Deadline)
		if !strings.Contains(got.Err.Error(), "has a copy") {
			t.Errorf("got %v", got.Err)
		}
		staysLinked(t, a, 2)
	})
}
