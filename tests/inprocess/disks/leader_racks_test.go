package disks

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestLeadersStayInTheirRacksAndReturnAfterAnOutage(t *testing.T) {
	runFaultyWith(t, 4, func(f *faulty) {
		f.Config.DataDirs, f.Config.Storage.Shards = "", 1
		f.Config.Rack = string(rune('a' + f.Config.NodeID - 1))
	}, func(t *testing.T, c *cluster, nodes []*faulty) {
		client := kadm.NewClient(c.client)
		prefer := func(racks string) {
			t.Helper()
			altered, err := client.AlterTopicConfigs(c.ctx, []kadm.AlterConfig{{Name: "leader.racks", Value: &racks}}, "orders")
			c.must(err)
			c.must(altered[0].Err)
		}
		expect := func(want string) {
			t.Helper()
			c.eventually(2*time.Minute, func() string {
				led := map[int32]int{}
				for _, node := range nodes[0].status().Nodes {
					if node.Leaders > 0 {
						led[node.ID] = node.Leaders
					}
				}
				if got := fmt.Sprint(led); got != want {
					return "the nodes lead " + got + ", want " + want
				}
				return ""
			})
		}
		c.create("orders", 12)
		prefer("a,b")
		expect("map[1:6 2:6]")
		c.must(c.Nodes[0].Kill())
		expect("map[2:12]")
		c.produce("orders", 1)
		c.must(c.Nodes[0].Start())
		expect("map[1:6 2:6]")
		prefer("c, D")
		expect("map[3:12]")
		status := nodes[0].status()
		if got := fmt.Sprint(status.PlacementWarnings()); !strings.Contains(got, `names the rack "D"`) {
			t.Errorf("got the warnings %s", got)
		}
		c.checkRecords("orders")
	})
}
