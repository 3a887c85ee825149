package metadata

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// A restore runs on whichever node it was asked of, which need not be the controller.
func TestAFullControllerTakesStoredMetadataFromAnyNode(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.account = capacity.NewAccount(1, 1, zerolog.Nop())
		w.formThree()
		for _, id := range three {
			via, name := w.nodes[id], fmt.Sprint("orders-", id)
			denial := acl.Binding{
				Pattern: acl.Pattern{Resource: acl.Topic(name), Kind: kmsg.ACLResourcePatternTypeLiteral},
				Entry: acl.Entry{
					Principal: "User:alice", Host: "*", Operation: acl.Read, Permission: kmsg.ACLPermissionTypeDeny,
				},
			}
			for _, request := range []any{
				controller.CreateACLs{ACLs: []acl.Binding{denial}},
				controller.AlterConfig{Group: name, Changes: []controller.Change{
					{Name: "share.auto.offset.reset", Operation: controller.Set, Value: "earliest"},
				}},
			} {
				if _, err := via.do(request); protocol.CodeOf(err) != protocol.PolicyViolation {
					t.Fatalf("%T of a client of node %d got %v, want a refusal", request, id, err)
				}
				via.metadata.Tell(Submit{Request: request, IsStored: true, ReplyTo: via.caller.Address})
			}
			w.eventually(time.Second, "the stored metadata is applied", func() bool {
				current := via.current.Image()
				return current.ACLs().Has(denial) && current.GroupConfigs(name) != nil
			})
		}
	})
}
