package report

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
)

func TestEachProblemBeginsAndEndsOnce(t *testing.T) {
	for _, row := range events.Problems {
		var watch problemWatch
		var got []string
		for second := range int64(6) {
			var alarms []admin.Alarm
			if second < 5 {
				alarms = admin.AlarmOf(row.Kind, 1).For(fmt.Sprint("it is behind by ", second))
			}
			watch.update(alarms, time.Unix(second, 0), func(e events.Event) {
				got = append(got, fmt.Sprint(e.Time.Unix(), " ", e.Kind, " ", e.Phase))
			})
		}
		if want := []string{"0 " + string(row.Kind) + " begins", "5 " + string(row.Kind) + " ends"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnElectionIsNoProblemAndAHigherCostIsAnEvent(t *testing.T) {
	var watch problemWatch
	var got []events.Phase
	record := func(e events.Event) { got = append(got, e.Phase) }
	full := admin.AlarmOf(events.DiskFull, 1).Saying("disk-full/1", "full")
	watch.update([]admin.Alarm{admin.AlarmOf(events.NoLeader).Saying("no-leader", "none"), full}, time.Time{}, record)
	full.Cost = admin.Outage
	watch.update([]admin.Alarm{full}, time.Time{}, record)
	full.Cost = admin.Degraded
	watch.update([]admin.Alarm{full}, time.Time{}, record)
	if want := []events.Phase{events.Begins, events.Worsens, events.Eases}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestProblemsOfOtherNodesAndPartitionsAreToldApart(t *testing.T) {
	var got []string
	alarms := admin.AlarmOf(events.Bucket).For("node 1 lacks a-0", "node 1 lacks a-1", "node 2 lacks a-0")
	new(problemWatch).update(alarms, time.Time{}, func(e events.Event) { got = append(got, fmt.Sprint(e.Nodes)) })
	if want := []string{"[1]", "[1]", "[2]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
