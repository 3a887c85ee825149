package tunnel

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/raftactor/link"
)

// TestAConnectionEndsWithItsOtherEnd: pages open many for a moment, so one whose person has gone does not take a place
// until it has been idle for long.
func TestAConnectionEndsWithItsOtherEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, _ := memnet.Pipe("a:1", "b:1")
		ended := make(chan any, 1)
		from := end{node: 2, number: 7}
		one := newRelayServer(from, ours, kit.AddressFor("console", func(m any) { ended <- m }))
		a := &Actor{relayed: map[end]*relayServer{from: one}}
		go one.run()
		synctest.Wait()
		begun := time.Now()
		over := Call{Kind: endNotice, number: from.number}
		a.onNoticed(link.Noticed{From: from.node, Body: over.encode()})
		if m := <-ended; m != (relayEnded{from}) || time.Since(begun) > 0 {
			t.Errorf("got %v after %v, want the end at once", m, time.Since(begun))
		}
	})
}
