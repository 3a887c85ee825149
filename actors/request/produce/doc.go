// Package produce validates Produce requests and builds their responses.
//
//	actor     write-<id>
//	parent    conn-<n>
//	children  none
//	owns      the response to one request at a time, its deadline, and the checks that its appends wait for
//	on panic  stopped; the connection responds at once with REQUEST_TIMED_OUT for every partition
//	loses     the results that it had collected; the records are still written
//	mailbox   one by one
//	blocks    when it is stopped during schema validation, until the current record is decoded
//	receives  group.Proposed, one per partition or two; interbroker.Answered; validated, confirmed, again,
//	          verify, expired, Abandon
//	sends     interbroker.Ask; metadata.Submit; group.Propose with group.AwaitMinISR; Verified and Done to
//	          its parent
//
// Begin validates a request in the actor of its connection and returns the Raft proposals. The connection
// sends the proposals itself, in order, and directs the replies to the write actor. A request that is
// rejected as a whole needs no actor. An actor that has answered takes the next request of its parent, and
// stops after a second or two without one (writers.go).
//
// The first batch of a transaction in a partition is verified with the transaction coordinator (KIP-890; see
// txn_verification.go and partition.Verification). Until then the connection proposes nothing of this request
// or of later ones, so that a producer's batches stay in order. The same holds for a batch whose schemas
// cannot be validated at once (see schema_validation.go).
//
// A committed append is on the disks of a quorum. If min.insync.replicas is larger than the quorum, the write
// actor also waits until the partition reports that enough replicas have the append.
//
// With acks=1 the response waits for the commit, as with acks=-1, because the log contains only committed
// records. With acks=0 there is no response, and an error closes the connection, as in Kafka.
//
// A request may name a partition several times, each time with one batch. The batches are proposed in that
// order. Kafka's clients never do this, but it lets a tool that mirrors a log have many small batches written
// to disk together.
//
// The package is imported by actors/frontend/conn and localactor.
//
// This package is not part of the supported API.
package produce
