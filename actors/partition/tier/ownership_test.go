package tier_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
)

// Each node has a disk of its own here, so the same name is three folders.
func TestOnlyOneNodeUploadsIntoAFolderThatIsNotShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Configure(func(c *config.Config) {
			c.Remote.URL, c.Remote.Lag = "/volume", time.Second
			c.Storage.WALDir = "/volume/wal" // so that the folder is there
		}))
		client := b.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		admin := kadm.NewClient(client)
		_, err := admin.CreateTopic(t.Context(), 3, 1, map[string]*string{"remote.storage.enable": new("true")}, topic)
		must(t, err)
		for partition := range int32(3) {
			must(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Partition: partition}).FirstErr())
		}
		pass(10 * time.Second)
		offsets, err := admin.ListLatestRemoteOffsets(t.Context(), topic)
		must(t, err)
		uploaded := 0
		offsets.Each(func(one kadm.ListedOffset) { uploaded += int(one.Offset + 1) })
		if uploaded != 1 {
			t.Errorf("%d of three nodes have uploaded, want the one that has claimed its folder: %v", uploaded, offsets)
		}
	})
}
