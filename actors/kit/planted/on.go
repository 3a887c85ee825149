//go:build simbugs

package planted

var (
	// StampEarly has a new leader stamp offsets before the first entry of its term is committed.
	StampEarly bool
	// ShortRange has a replica that copies a range of offsets miss the last one.
	ShortRange bool
	// ForgetProducers has a new leader begin with an empty table of producers.
	ForgetProducers bool
	// CutReply has an embedded reader take a reply for whole that ends in the middle of a batch.
	CutReply bool
	// MarkerOrder has an embedded reader take aborted transactions, which come in the order of their markers,
	// for ordered by their beginnings.
	MarkerOrder bool
	// KeepVotes lets a node with an empty directory vote as if it remembered its earlier votes.
	KeepVotes bool
	// GiveUpLiving has a group be given up as soon as most of its members do not answer, though they may live.
	GiveUpLiving bool
	// ScratchEarly has a connection use the memory for pieces of records again before all of them are sent.
	ScratchEarly bool
	// GiveAwayEarly has a group give partitions to new members before the old ones have given them back.
	GiveAwayEarly bool
	// TrustPlaces has a batch taken for written because the one that it replaces was written there: readers see
	// what was never committed.
	TrustPlaces bool
	// PassHeld has a share group be done with records that workers still have in hand: if their leader dies,
	// nobody gets them again.
	PassHeld bool
	// EndAllLocks has all locks of a share-partition end with the first one.
	EndAllLocks bool
	// ForgetDeliveries has a share group forget how often a record was delivered when it comes back.
	ForgetDeliveries bool
	// AcceptEarly has a worker hear that its records are accepted before a majority knows.
	AcceptEarly bool
	// PassReturned has a share group pass over records that came back, for later ones.
	PassReturned bool
	// MissPurgedTombstones has a backup continue the one before although compaction has purged tombstones that
	// no backup has seen, so deleted keys come back.
	MissPurgedTombstones bool
	// RemoveNeededChunks has a backup remove the chunks of records that only older, kept backups refer to.
	RemoveNeededChunks bool
)
