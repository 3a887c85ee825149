package groups

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestClusterThatHasBecomeSmallerHasGroups: the topic for their offsets has as many replicas as there are brokers, since
// the configuration may still say how many there were.
func TestClusterThatHasBecomeSmallerHasGroups(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.Env.Settings.Static = map[string]string{kafkaconfig.OffsetsReplication: "3"}
	ask := kmsg.NewPtrFindCoordinatorRequest()
	ask.Version, ask.CoordinatorKeys = 4, []string{"readers"}
	task := FindCoordinator(b.Env, request.Client{}, &protocol.Request{Header: protocol.Header{Key: 10, Version: 4}, Body: ask})
	creation := task.(*common.ChangeTask).Items[0].Request.(controller.CreateTopic)
	if want := int16(b.Env.Image().Size()); creation.ReplicationFactor != want {
		t.Errorf("got %d replicas on %d brokers", creation.ReplicationFactor, want)
	}
}
