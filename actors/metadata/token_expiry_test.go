package metadata

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// TestExpiredTokensAreRemoved makes one through a node that need not lead, and waits until it is gone everywhere.
func TestExpiredTokensAreRemoved(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.formThree()
		token := users.Token{ID: "t", Owner: "User:ann", Requester: "User:ann", Digest: users.DigestOf(nil),
			Credentials: map[users.Mechanism]users.Credential{}}
		for _, m := range users.Mechanisms() {
			token.Credentials[m] = users.FromSalted(m, []byte("salted"), []byte("salt"), users.MinIterations)
		}
		if _, err := w.nodes[2].do(controller.CreateToken{Token: token}); err != nil {
			t.Fatal(err)
		}
		left := func() (count int) {
			for _, id := range three {
				count += w.nodes[id].current.Image().Tokens().Len()
			}
			return count
		}
		if left() == 0 {
			t.Fatal("it was never there")
		}
		w.eventually(2*sweepEvery, "the token is gone", func() bool { return left() == 0 })
		w.advance(time.Minute)
	})
}
