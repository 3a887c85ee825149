package imports

import (
	"fmt"
	"strings"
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
				c.Groups.OffsetsPartitions, c.Groups.OffsetsReplication = 3, 1
			}))
		source := side{clusterOf(t, b), t, bounded(t), b}
		time.Sleep(time.Second) // A commit fails at a node that does not know the topic yet.
		offsets := kadm.Offsets{}
		offsets.AddOffset("a", 0, 0, -1)
		for _, name := range []string{"c", "a", "b"} { // They belong to the partitions 0, 1 and 2.
			source.must(source.admin.CommitAllOffsets(source.ctx, name, offsets))
		}
		b.Kill(b.Leader(image.OffsetsTopic, 0))
		time.Sleep(time.Minute)
		r := &run{from: clusterOf(t, b), command: &Command{}}
		move{T: t}.contains(fmt.Sprint(r.fetchPositions(source.ctx)), image.OffsetsTopic+"-0 has no leader")
		for _, name := range []string{"a", "b"} {
			move{T: t}.equal(offsetIn(r.positions[name].Fetched, "a", 0).At, "0")
		}
	})
}

func TestAHiddenOffsetsTopicIsWarnedOf(t *testing.T) {
	testMove(t, func(m move) {
		const warning = "Warning: the source's user lacks Describe on the topic " + image.OffsetsTopic
		m.from.create("a")
		if out := m.imports(Command{}); strings.Contains(out, warning) {
			m.Errorf("got %s", out)
		}
		denial := kadm.NewACLs().Deny("User:ANONYMOUS").DenyHosts("*").Topics(image.OffsetsTopic).
			ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpDescribe)
		created, err := m.from.admin.CreateACLs(m.from.ctx, denial)
		m.from.must(err)
		m.from.must(created[0].Err)
		m.contains(m.imports(Command{Without: []string{aclsPart}}), warning)
		if out := m.imports(Command{Without: []string{aclsPart, groupsPart}}); strings.Contains(out, warning) {
			m.Errorf("without groups, got %s", out)
		}
	}, func(c *config.Config) { c.Access.SuperUsers, c.Access.OpenUnruled = "", true })
}
