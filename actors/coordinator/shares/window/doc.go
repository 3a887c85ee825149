// Package window tracks the in-flight records of a share-partition (KIP-932). The window reaches from the
// share-partition start offset (SPSO), the first record that is not in a final state, to the end offset
// (SPEO), after the last record that was acquired. It exists in the leader's memory; package
// actors/partition/shares holds the durable part.
//
//	state         next          when
//	Available     Acquired      a share consumer acquires the record (Acquire)
//	              Archived      its transaction was aborted, or compaction has removed it
//	Acquired      Acknowledged  the consumer accepts it
//	              Available     the consumer releases it, its lock expires, or the share session closes
//	              Archiving     it is rejected, or released at the delivery limit, and the group has a DLQ
//	              Archived      the same without a DLQ, or the consumer reports a gap
//	Archiving     Archived      the write to the dead-letter queue (DLQ) has succeeded (FinishArchiving)
//	Acknowledged  final
//	Archived      final
//
// Every transition except an acquisition belongs to a Write and takes effect when that write is durable.
// Until Commit, the record can be neither acquired nor acknowledged. Rollback restores its previous state and
// holder. Acquisitions are not written, so a new leader finds acquired records Available, with their previous
// delivery count. A consumer may therefore see a delivery count twice, but never sees it decrease.
//
// The window of a work queue is sparse; see sparse.go.
//
// # Memory
//
// The window is run-length encoded: consecutive records with identical state form one run of 24 bytes, and
// runs leave no gaps. In the worst case, when no two neighbours are alike, an in-flight record costs two
// runs.
//
// The package is pure: it uses no actors, clocks or logs. Imported by
// actors/coordinator/shares/sharepartition.
//
// This package is not part of the supported API.
package window
