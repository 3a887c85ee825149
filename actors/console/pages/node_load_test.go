package pages

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

func TestTheDiskForecastIsThatOfTheWorstNode(t *testing.T) {
	up := nodeRow{NodeStatus: admin.NodeStatus{Alive: true}}
	in := func(left time.Duration) nodeLoad { return nodeLoad{up, history.NodeSummary{FullIn: left}} }
	steady, unmeasured, filled := in(0), nodeLoad{up, unknownLoad()}, in(0)
	filled.Status = &admin.Status{Disk: admin.Disk{Full: true}}
	for want, nodes := range map[stateLabel][]nodeLoad{
		{"> 1 year", ""}:    {steady, steady},
		{"–", ""}:           {steady, unmeasured, steady},
		{"10d 0h", ""}:      {steady, in(240 * time.Hour), unmeasured},
		{"2d 2h", "odd"}:    {in(50 * time.Hour), in(240 * time.Hour)},
		{"3h 0m", "bad"}:    {in(50 * time.Hour), in(3 * time.Hour)},
		{"full now", "bad"}: {filled, in(time.Hour)},
	} {
		if got := firstFull(nodes).Forecast(); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
