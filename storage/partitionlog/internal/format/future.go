package format

// FutureID identifies the directory of a future log, which is the target of a full re-replication.
//
// A replica whose log ends below the sender's purged offset (compaction_purge.go) cannot continue from its
// end: some of its records may have been deleted or aborted, and the tombstones and markers that say so are
// gone. So it receives the whole log again, in a second directory:
//
//	orders-3             the current log: it still serves reads and takes the entries that are applied
//	orders-3.1-future    the future log; or .2-future
//
// The future log is restored like the log of a new replica. Then its State, which names the directory, is
// written to the WAL. After that PromoteFuture deletes the old directory and renames the future one. If a
// crash comes between these two steps, Open does so.
//
// After an earlier crash the State does not name the directory, and Open deletes it. There are two names
// because the State of one future log may still be the last in the WAL when the next re-replication begins.
// Kafka uses the suffix -future for the same purpose.
type FutureID byte

func (r FutureID) Dir(dir string) string { return SiblingDir(dir, FutureSuffixes[r-1]) }

// Bit returns the bit of r in futureLog.whole, or 0 for NoFuture.
func (r FutureID) Bit() uint8 { return 1 << r &^ 1 }

// Other returns the FutureID that is safe to use while a State that names r may be the last in the WAL.
func (r FutureID) Other() FutureID {
	if r == 1 {
		return 2
	}
	return 1
}

// NoFuture is the FutureID of a State that does not belong to a future log.
const NoFuture FutureID = 0

// FutureSuffixes are the directory suffixes for the futureIDs 1 and 2.
var FutureSuffixes = [...]string{".1-future", ".2-future"}
