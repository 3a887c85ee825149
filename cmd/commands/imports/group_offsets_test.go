package imports

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/chroniktest"
)

func TestGroupsAreNotTakenForCompleteWhileAPartitionOfTheOffsetsHasNoLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "a"),
			chroniktest.Configure(func(c *config.Config) {
				c.Groups.OffsetsPartitions, c.Groups.OffsetsReplication = 1, 1
			}))
		source := side{clusterOf(t, b), t, bounded(t), b}
		offsets := kadm.Offsets{}
		offsets.AddOffset("a", 0, 0, -1)
		source.must(source.admin.CommitAllOffsets(source.ctx, "billing", offsets))
		b.Kill(b.Leader(image.OffsetsTopic, 0))
		time.Sleep(time.Minute)
		r := &run{from: clusterOf(t, b), command: &Command{}}
		move{T: t}.contains(fmt.Sprint(r.fetchPositions(source.ctx)), image.OffsetsTopic+"-0 has no leader")
	})
}
