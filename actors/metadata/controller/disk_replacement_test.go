package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/raftactor/group"
)

// TestDiskIsReplaceableWhenTheOthersHaveEverything is the table of QuorumCheck.CanReplaceDisk: the disk of broker 1 is to be
// replaced, of a partition on 1, 2 and 3.
func TestDiskIsReplaceableWhenTheOthersHaveEverything(t *testing.T) {
	id := func(broker int32) image.ReplicaID { return image.NewReplicaID(broker, 1) }
	says := func(broker int32, last uint64, voters ...int32) group.ReplicaState {
		s := group.ReplicaState{Replica: uint64(id(broker)), LastTerm: 2, Last: last, HasFormerLog: true}
		m := group.Membership{Index: 1}
		for _, voter := range voters {
			m.Voters = append(m.Voters, uint64(id(voter)))
		}
		if len(voters) > 0 {
			s.Memberships = []group.Membership{m}
		}
		return s
	}
	for _, one := range []struct {
		name  string
		heard []group.ReplicaState
		disks []int32 // of others that were replaced before
		want  string
		lost  int32 // was given up before; 0: nobody was
		back  bool  // and is there again
	}{
		{"two others decide", []group.ReplicaState{says(2, 9, 1, 2, 3), says(3, 7, 1, 2, 3)}, nil, "true []", 0, false},
		{"what the old disk reported before counts no more", []group.ReplicaState{says(1, 9, 1, 2, 3), says(2, 7, 1, 2, 3)}, nil, "false [3]", 0, false},
		{"one of two others is away", []group.ReplicaState{says(2, 9, 1, 2, 3)}, nil, "false [3]", 0, false},
		{"one of two others has a new disk", []group.ReplicaState{says(2, 9, 1, 2, 3)}, []int32{3}, "false []", 0, false},
		{"and the group has let its old replica go", []group.ReplicaState{says(2, 9, 1, 2)}, []int32{3}, "true []", 0, false},
		{"both others are being filled", []group.ReplicaState{says(2, 3, 1), says(3, 0)}, nil, "false []", 0, false},
		{"the other one that is away was given up", []group.ReplicaState{says(2, 9, 1, 2, 3)}, nil, "false []", 3, false},
		{"and is back", []group.ReplicaState{says(2, 9, 1, 2, 3)}, nil, "false [3]", 3, true},
		{"nobody answers", nil, nil, "false [2 3]", 0, false},
	} {
		t.Run(one.name, func(t *testing.T) {
			w := newWorld(t, 3, nil)
			w.do(onBrokers("a", 1, 2, 3))
			for _, disk := range one.disks {
				w.do(controller.RegisterBroker{ID: disk, Features: features.Registered(), Directory: [16]byte{90, byte(disk)}, Empty: true})
			}
			i := controller.QuorumCheck{
				Image: w.tail, Partition: w.tail.Topic("a").Partitions[0], States: one.heard,
				Alive: func(broker int32) bool { return broker != one.lost || one.back },
			}
			if one.lost != 0 {
				i.Partition.Lost = []image.ReplicaID{id(one.lost)}
			}
			if one.lost != 0 && !one.back { // a witness that was on the same disk before is lost with it
				witness := group.WitnessID(uint64(id(one.lost).WithAddition(2)))
				i.Partition.Dismissed = []image.ReplicaID{image.ReplicaID(witness)}
			}
			for _, replica := range i.Partition.Replicas { // those with new disks answer, and know nothing
				if slices.Contains(one.disks, replica.Broker()) {
					i.States = append(i.States, group.ReplicaState{Replica: uint64(replica)})
				}
			}
			safe, waits := i.CanReplaceDisk(1)
			if got := fmt.Sprint(safe, " ", waits); got != one.want {
				t.Errorf("got %s, want %s", got, one.want)
			}
		})
	}
}
