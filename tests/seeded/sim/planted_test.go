//go:build simbugs

package sim

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit/planted"
	shares "github.com/chronik-go/chronik/tests/harness/shares/history"
)

func init() {
	bugs = append(bugs,
		bug{name: "offsets stamped early", within: 20, plant: func(on bool) { planted.StampEarly = on }},
		bug{name: "range off by one", within: 20, skip: 2, plant: func(on bool) { planted.ShortRange = on }},
		bug{name: "producers forgotten", within: 20, skip: 2, plant: func(on bool) { planted.ForgetProducers = on }},
		bug{name: "reply cut in a batch", within: 20, skip: 2, plant: func(on bool) { planted.CutReply = on }},
		bug{name: "claimed file removed", within: 20, plant: func(on bool) { planted.RemoveClaimedFile = on }},
		bug{name: "unsynced sort recorded", within: 20, plant: func(on bool) { planted.RecordUnsyncedSort = on }},
		bug{name: "incarnation kept on a new disk", within: 4, inLostDisk: "the new disk serves",
			plant: func(on bool) { planted.KeepVotes = on }},
		bug{name: "a living group is given up", within: 4, inLostDisk: "lost write",
			plant: func(on bool) { planted.GiveUpLiving = on }},
		bug{name: "aborted by their markers", within: 60, skip: 2, linger: 2 * time.Second,
			plant: func(on bool) { planted.MarkerOrder = on }},
		bug{name: "scratch used early", within: 100, skip: 8, plant: func(on bool) { planted.ScratchEarly = on }},
		bug{name: "partition given away early", within: 20, plant: func(on bool) { planted.GiveAwayEarly = on }},
		bug{name: "records in hand passed", within: 60, skip: 5, breaks: shares.Lost, plant: func(on bool) { planted.PassHeld = on }},
		bug{name: "locks end together", within: 60, skip: 3, breaks: shares.Shared, plant: func(on bool) { planted.EndAllLocks = on }},
		bug{name: "deliveries forgotten", within: 60, breaks: shares.Miscounted,
			plant: func(on bool) { planted.ForgetDeliveries = on }},
		bug{name: "accepted early", within: 60, skip: 10, breaks: shares.Returned, plant: func(on bool) { planted.AcceptEarly = on }},
		bug{name: "returned records passed", within: 60, skip: 3, breaks: shares.Overtaken,
			plant: func(on bool) { planted.PassReturned = on }},
		bug{name: "retries renumbered", within: 20, skip: 8, inApplications: "stored twice",
			plant: func(on bool) { planted.RenumberRetries = on }},
		bug{name: "committed on delivery", within: 20, skip: 3, inApplications: "at least once",
			plant: func(on bool) { planted.CommitOnDelivery = on }},
		bug{name: "start of the batch committed", within: 20, skip: 1, inApplications: "exactly once",
			plant: func(on bool) { planted.CommitBatchStart = on }},
		bug{name: "repair without a replacement", within: 20, inReconciler: "drops a replica",
			plant: func(on bool) { planted.RepairByDropping = on }},
		bug{name: "balance ignores racks", within: 20, skip: 15, inReconciler: "replicas keep moving",
			plant: func(on bool) { planted.BalanceAcrossRacks = on }},
		bug{name: "moves under way reserve no bytes", within: 40, skip: 7, inSpace: "past its limit",
			plant: func(on bool) { planted.ReserveNoBytes = on }},
		bug{name: "balance overshoots the shards", within: 20, skip: 7, inSpace: "replicas keep moving",
			plant: func(on bool) { planted.OvershootShards = on }},
		bug{name: "defaults replace the retention", within: 20, skip: 5, inPolicy: "has deleted the records",
			plant: func(on bool) { planted.DefaultsReplacePolicy = on }},
		bug{name: "defaults replace the ACLs", within: 20, skip: 10, inPolicy: "without an ACL",
			plant: func(on bool) { planted.DefaultsReplacePolicy = on }},
		bug{name: "entries left behind by a move", within: 20, skip: 4, inDisks: "had more than it has",
			plant: func(on bool) { planted.MoveWithoutEntries = on }},
		bug{name: "hung actors are not reported", within: 20, skip: 1, inHealth: "says healthy",
			plant: func(on bool) { planted.HideHungActors = on }},
		bug{name: "tolerated causes are not reported", within: 20, skip: 1, inHealth: "says healthy",
			plant: func(on bool) { planted.HideToleratedCauses = on }},
		bug{name: "transactions of the source kept", within: 40, skip: 2, inMirror: "is still open",
			plant: func(on bool) { planted.KeepSourceTransactions = on }},
		bug{name: "divergence not checked", within: 40, skip: 3, inMirror: "is no prefix",
			plant: func(on bool) { planted.SkipDivergenceCheck = on }},
		bug{name: "current without contact", within: 40, skip: 4, inMirror: "is called complete",
			plant: func(on bool) { planted.CurrentWithoutContact = on }},
		bug{name: "group offsets not capped", within: 40, skip: 4, inMirror: "beyond the end",
			plant: func(on bool) { planted.UncappedGroupOffsets = on }},
		bug{name: "promoted without a seal", within: 40, inMirror: "after a promotion",
			plant: func(on bool) { planted.PromoteUnsealed = on }},
		bug{name: "salvaged replicas vote", within: 60, skip: 1, inSalvage: " at offset ",
			plant: func(on bool) { planted.VoteAfterSalvage = on }},
	)
}
