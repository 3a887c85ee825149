package replicamanager

import (
	"testing"

	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	linktest.Golden(t, transferMethod, 2, transferRequest{300, 5}, "\x01\x01\xac\x02\x05", link.None{}, "")
	state := group.ReplicaState{
		Replica: 2, Leads: true, LastTerm: 3, Last: 9, Checkpoint: 4,
		Memberships: []group.Membership{{Index: 6, Voters: []uint64{2, 5}, Learners: []uint64{8}}},
	}
	linktest.Golden(t, statesMethod, 2, []wal.GroupID{7, 300}, "\x01\x02\x02\x07\xac\x02",
		[]groupState{{7, state}}, "\x01\x01\x07\x02\x01\x03\x09\x04\x01\x06\x02\x02\x05\x00\x01\x08")
}
