//go:build simbugs

package planted

var (
	// StampEarly has a new leader stamp offsets before the first entry of its term is committed.
	StampEarly bool
	// ShortRange has a replica that copies a range of offsets miss the last one.
	ShortRange bool
	// ForgetProducers has a new leader begin with an empty table of producers.
	ForgetProducers bool
	// CutReply makes an embedded reader treat a response that ends inside a batch as complete.
	CutReply bool
	// MarkerOrder makes an embedded reader assume that aborted transactions are sorted by first offset,
	// although they are sorted by their markers.
	MarkerOrder bool
	// KeepVotes lets a node with an empty directory vote as if it had kept its earlier votes.
	KeepVotes bool
	// GiveUpLiving starts unclean recovery as soon as most replicas of a group do not respond, although they
	// may be alive.
	GiveUpLiving bool
	// ScratchEarly makes a connection reuse its buffer for record chunks before all of them are sent.
	ScratchEarly bool
	// GiveAwayEarly has a group give partitions to new members before the old ones have given them back.
	GiveAwayEarly bool
	// RemoveClaimedFile removes a file of the shared log while a partition still needs a small part of it.
	RemoveClaimedFile bool
	// RecordUnsyncedSort records that batches are in their segment file without an fsync of that file.
	RecordUnsyncedSort bool
	// ReuseUnwipedSpares has an erasure leave the old content in the spare files of the WAL.
	ReuseUnwipedSpares bool
	// MoveWithoutEntries has a replica that moves to another shard leave the entries after its copy behind.
	MoveWithoutEntries bool
	// KeepSourceTransactions has a failover leave the open transactions of the source without markers.
	KeepSourceTransactions bool
	// SkipDivergenceCheck has a mirror go on after a reconnect without comparing its log with the source's.
	SkipDivergenceCheck bool
	// CurrentWithoutContact has a mirror call a partition current while its last known lag is zero.
	CurrentWithoutContact bool
	// UncappedGroupOffsets has a mirror commit the source's offsets also beyond the end of the copy.
	UncappedGroupOffsets bool
	// TruncateWithoutOpen has a truncated log forget the transactions that are open at its new end.
	TruncateWithoutOpen bool
	// KeepOffsetsAfterCut leaves the offsets of groups where they are when their topics go back.
	KeepOffsetsAfterCut bool
	// IgnoreFormerSource keeps a mirror from looking at its source after a failover.
	IgnoreFormerSource bool
	// PromoteUnsealed has a promotion go by the end offsets of a Chronik source that it has not sealed.
	PromoteUnsealed bool
	// VoteAfterSalvage has a salvaged replica support any candidate.
	VoteAfterSalvage bool
	// PassHeld makes a share-partition advance past records that are still acquired. If its leader dies, they
	// are never redelivered.
	PassHeld bool
	// EndAllLocks has all locks of a share-partition end with the first one.
	EndAllLocks bool
	// ForgetDeliveries has a share group forget how often a record was delivered when it comes back.
	ForgetDeliveries bool
	// AcceptEarly confirms an acknowledgement to a share consumer before a quorum has stored it.
	AcceptEarly bool
	// PassReturned makes a share-partition skip released records and deliver later ones.
	PassReturned bool
	// MissPurgedTombstones has a backup continue the one before although compaction has purged tombstones that
	// no backup has seen, so deleted keys come back.
	MissPurgedTombstones bool
	// RemoveNeededChunks has a backup remove the chunks of records that only older, kept backups refer to.
	RemoveNeededChunks bool
	// CutWithoutHold has a backup take its cut while commit markers are being written.
	CutWithoutHold bool
	// AdoptNewerSegments has a restore keep the transactions that tiered storage has uploaded after the cut.
	AdoptNewerSegments bool
	// RenumberRetries has the producer actor retry a batch with a new epoch, so it may be stored twice.
	RenumberRetries bool
	// CommitOnDelivery has a group member commit a batch before its child has processed it.
	CommitOnDelivery bool
	// CommitBatchStart has a group member's transaction commit the offset before its batch, not after it.
	CommitBatchStart bool
	// RepairByDropping has the planner drop the replicas of a failed node without replacing them.
	RepairByDropping bool
	// BalanceAcrossRacks has the planner ignore racks when it balances, so that it keeps undoing its own moves.
	BalanceAcrossRacks bool
	// ReserveNoBytes has the planner judge a disk by its free space, without the replicas that are on their way.
	ReserveNoBytes bool
	// OvershootShards has the planner move a replica to any shard with less load, even if that has more then.
	OvershootShards bool
	// DefaultsReplacePolicy has a node that does not name a setting reset it to the default for the cluster.
	DefaultsReplacePolicy bool
	// HideHungActors has a node leave its hung actors out of its health.
	HideHungActors bool
	// HideToleratedCauses has a node keep quiet about the faults that no other node could relieve.
	HideToleratedCauses bool
)
