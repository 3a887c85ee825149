package link

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestTrafficOutlivesALink(t *testing.T) {
	peers := NewPeers(NewSelf(Hello{Node: 1}), Options{})
	first := peers.add(2, kit.Address{})
	first.bytesSent.Add(100)
	peers.remove(first)
	first.bytesReceived.Add(20) // The reader of a link may end after its actor.
	peers.add(2, kit.Address{}).bytesSent.Add(3)
	if got := Traffic(peers)[2]; got != 123 {
		t.Errorf("got %d bytes, want 123", got)
	}
}
