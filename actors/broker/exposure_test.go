package broker

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
)

func TestAnEmbeddedNodeNeedsAPeerSecretOutsideOfMemory(t *testing.T) {
	type other struct{ Network }
	for _, test := range []struct {
		network Network
		secret  string
		refused bool
	}{
		{nil, "", true}, {other{}, " ", true}, {nil, config.NoPeerSecret, false}, {memnet.New(), "", false},
	} {
		o := Options{Config: config.Default(), Network: test.network}
		o.Config.Peers = []config.Peer{{ID: 1, Kafka: "a.example", Raft: "a.example"}}
		o.Config.PeerSecret = test.secret
		err := o.configure()
		if (err != nil) != test.refused || test.refused && !strings.Contains(err.Error(), `peer_secret = "none"`) {
			t.Errorf("%T with the secret %q: got %v", test.network, test.secret, err)
		}
	}
}
