package report

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

func TestDamageIsMergedOrderedAndKnownToPeers(t *testing.T) {
	damage := []*partitionlog.Damage{
		{Group: 1, Next: 100}, {Group: 2, Next: 1}, {Group: 2, Base: 5, Next: 6}, {Group: 2, Base: 6, Next: 9},
	}
	classify := func(d *partitionlog.Damage) (admin.Cost, string) {
		if d.Group == 2 {
			return admin.Outage, salvageAdvice
		}
		return admin.Degraded, repairAdvice
	}
	alarms := describeDamage(7, damage, classify)
	for i, want := range []string{"5 to 8 ", "0 to 0 ", "0 to 99 "} {
		if len(alarms) != 3 || !strings.HasPrefix(alarms[i].Text, "node 7 cannot serve offsets "+want) {
			t.Fatalf("got %v, want %q in alarm %d of 3", alarms, want, i)
		}
	}
	if damaged := damagedGroups(admin.Findings{Alarms: alarms}); !damaged(1) || !damaged(2) || damaged(3) {
		t.Errorf("want groups 1 and 2 from %+v", alarms)
	}
	for i := range protocol.Offset(maxDamageAlarms) {
		damage = append(damage, &partitionlog.Damage{Group: 2, Base: 20 + 2*i, Next: 21 + 2*i})
	}
	alarms = describeDamage(7, damage, classify)
	if len(alarms) != maxDamageAlarms+1 || !damagedGroups(admin.Findings{Alarms: alarms})(1) {
		t.Errorf("got %v, want a last alarm that stands for group 1", alarms)
	}
}
