// Package transaction is the state machine of one transactional id (KIP-98, KIP-360, KIP-890). It decides
// what the producer may do, which records are written, and which partitions still need a transaction marker.
//
//	state            means                                        next
//	Empty            the producer has its id, no transaction yet  Ongoing, PrepareAbort *
//	Ongoing          partitions belong to the transaction         Ongoing, PrepareCommit, PrepareAbort
//	PrepareCommit    committed; markers are being written         CompleteCommit
//	PrepareAbort     aborted; markers are being written           CompleteAbort
//	CompleteCommit   all markers are written                      Empty, Ongoing, PrepareAbort *
//	CompleteAbort    all markers are written                      Empty, Ongoing, PrepareAbort *
//
//	* in transaction version 2, to bump the epoch without a transaction
//
// Dead and PrepareEpochFence have numbers in Kafka's format but are never written.
//
// # Records come first
//
// Every method that changes the state returns a Step that asks for a record to be written. The change takes
// effect when the coordinator calls Written. Until then other requests for the id fail with
// CONCURRENT_TRANSACTIONS. The PrepareCommit or PrepareAbort record is the commit point of the two-phase
// commit: any later coordinator completes the transaction with that outcome, and resends all markers. The
// CompleteCommit or CompleteAbort record states that all markers are written.
//
//	crash                                       state after reload  recovery
//	before PrepareCommit is written             Ongoing             the client retries, or the timeout aborts
//	after it, before, between or after markers  PrepareCommit       all markers are sent
//	before CompleteCommit is written            PrepareCommit       all markers are sent again
//	after it                                    CompleteCommit      none is needed
//
// The same holds for an abort.
//
// # Transaction versions
//
// Below transaction.version 2, the epoch of a producer changes when it is initialized and when it is fenced.
// In version 2 (KIP-890), every end of a transaction increments it, so that a message of one transaction can
// never pass for one of the next; markers carry the new epoch. No producer ever gets the highest epoch, so
// that the last one can still be fenced; a producer that would need it gets a new id.
//
// The package is pure and knows nothing of clocks, the log and other ids. Imported by the packages of
// actors/coordinator/transactions and the request packages.
//
// This package is not part of the supported API.
package transaction
