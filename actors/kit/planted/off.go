//go:build !simbugs

package planted

// The deliberate bugs are off. on.go describes them.
const (
	StampEarly           = false
	ShortRange           = false
	ForgetProducers      = false
	CutReply             = false
	MarkerOrder          = false
	KeepVotes            = false
	GiveUpLiving         = false
	ScratchEarly         = false
	GiveAwayEarly        = false
	RemoveClaimedFile    = false
	RecordUnsyncedSort   = false
	ReuseUnwipedSpares   = false
	MoveWithoutEntries   = false
	PassHeld             = false
	EndAllLocks          = false
	ForgetDeliveries     = false
	AcceptEarly          = false
	PassReturned         = false
	MissPurgedTombstones = false
	RemoveNeededChunks   = false
	CutWithoutHold       = false
	AdoptNewerSegments   = false
	RenumberRetries      = false
	CommitOnDelivery     = false
	CommitBatchStart     = false
	RepairByDropping     = false
	BalanceAcrossRacks   = false
	ReserveNoBytes       = false
	OvershootShards      = false
	HideHungActors       = false
	HideToleratedCauses  = false

	DefaultsReplacePolicy  = false
	KeepSourceTransactions = false
	SkipDivergenceCheck    = false
	CurrentWithoutContact  = false
	UncappedGroupOffsets   = false
	TruncateWithoutOpen    = false
	KeepOffsetsAfterCut    = false
	IgnoreFormerSource     = false
	PromoteUnsealed        = false
	VoteAfterSalvage       = false
)
