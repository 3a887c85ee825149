// Package coordinator implements the transaction coordinator (KIP-98) for one partition of
// __transaction_state that this node leads.
//
//	actor     coordinator-<partition>
//	parent    transactions
//	children  none: see below
//	owns      the transactional ids of the partition, their records, the markers to be sent
//	on panic  stopped; the manager builds a new one, which reads the log
//	loses     open requests, which are answered NOT_COORDINATOR
//	mailbox   batched: the records of all ids in one turn become one record batch, and the markers for
//	          one broker one request
//	blocks    on disk while it reads the log, about a megabyte at a time
//	receives  Ask, List, group.Proposed, metadata.ProducerIDAllocated, metadata.Submitted,
//	          interbroker.Answered, coordinatorkit.Overdue, ReadOn, look, cleanup, again
//	sends     coordinatorkit.Answered, Listed (callers); group.Propose (the partition's Raft group);
//	          metadata.AllocateProducerID, metadata.Submit; interbroker.Ask
//
// A pure state machine (core) handles the requests, and uses package transaction for the state of each
// transactional id.
//
//	body of Ask            result of coordinatorkit.Answered
//	transaction.Init       transaction.Producer
//	Add                    none, Code alone
//	Verify                 []protocol.Code, one for each partition; Code fails all
//	transaction.End        transaction.Producer, that of the next transaction
//	transaction.Terminate  transaction.NoProducer
//	Describe               Description
//	Hold, Release          Holder
//
// # Why a transactional id is not an actor
//
// There may be a hundred thousand transactional ids, and each state change writes a record, so every id
// depends on this actor's log anyway. An actor per id would only isolate a panic in the state machine. That
// panic would recur when the id is reloaded, because its whole state is in the log.
//
// # Loading
//
// The coordinator starts when the partition's Raft group accepts proposals, so the log has everything that
// was committed in earlier terms. A predecessor may have left writes in flight in the current term, so the
// coordinator first asks for a leadership check, which the Raft group completes after those writes. Then it
// reads the whole log and keeps the latest record of each transactional id. Until then requests fail with
// COORDINATOR_LOAD_IN_PROGRESS. Transactions in PrepareCommit or PrepareAbort are then completed.
//
// # A write whose outcome is not known
//
// The outcome of a write is unknown when leadership was lost before a write was committed, and a later leader
// may yet commit it, or when the Raft group has not replied in time. The state in memory can no longer be
// trusted: requests are answered NOT_COORDINATOR and the coordinator stops. If this node still leads the
// partition, or leads it again, a new coordinator reads the log.
//
// # Responses from memory
//
// A request that writes a record gets its response after the commit, which proves that this node was the
// leader. A response from memory has no such proof and may be stale. Where that matters, for errors and for a
// retried EndTxn, a quorum first confirms the leadership. See leadership_check.go.
//
// # Delayed requests
//
// Below transaction version 2, a request over a connection that its producer has left must not change a later
// transaction. See connection_fence.go.
//
// # Transaction markers
//
// When the PrepareCommit or PrepareAbort record is committed, the coordinator sends WriteTxnMarkers to the
// leaders of the transaction's partitions. It responds to EndTxn when all markers are written, so that every
// later read sees the committed records, or after maxResponseDelay at the latest. Kafka responds without
// waiting for the markers.
//
//	result for a partition            handling
//	no error                          done
//	INVALID_PRODUCER_EPOCH            done: the partition has this marker or a later one
//	TRANSACTION_COORDINATOR_FENCED    retried, until this coordinator notices that it has a successor
//	another error, or no response     retried with backoff, at the current leader
//	the partition has no leader       the same
//	it is not in this node's image    done once the controller confirms that the partition does not exist,
//	                                  because the local image may be stale
//
// Nothing waits for the record that completes a transaction. See completions.go.
//
// A producer may begin its next transaction before the previous one is complete. Such a request is parked
// briefly, which takes less time than the client's backoff after CONCURRENT_TRANSACTIONS.
//
// While a backup notes the ends of the partitions, new commit markers wait. See hold.go.
//
// # Bounds
//
//	quantity                          bound             at the bound
//	length of a transactional id      32,767 bytes      INVALID_REQUEST; a record key cannot hold more
//	record of one id                  largest message   UNKNOWN_SERVER_ERROR; endReserve bytes are kept free
//	records of one batch              writeBytes        further records go into the next batch
//	in-flight requests to one broker  maxInflight       further markers wait and are batched
//	markers of one request            maxMarkers        further markers go into the next request
//	requests for slow partitions      maxSlow           further requests wait; one per partition
//	parked requests                   maxParked         CONCURRENT_TRANSACTIONS, without waiting parkTime
//	delayed EndTxn responses          one per id        each is sent after maxResponseDelay at the latest
//	wait of a commit for a backup     Hold.For          the markers are sent, and the Release fails
//	requests awaiting a producer id   maxAwaitingID     COORDINATOR_LOAD_IN_PROGRESS
//	transactional ids                 MaxIDs, Account   COORDINATOR_NOT_AVAILABLE for new ids
//	bytes read in one turn            coordinatorkit.ReadBytes  the next turn continues
//
// A Summary is an entry of a list of transactions. The package does not know who leads a partition, nor any
// Kafka request but WriteTxnMarkers. Imported by actors/coordinator/transactions, the request packages and
// actors/ops/backup/chunks.
//
// This package is not part of the supported API.
package coordinator
