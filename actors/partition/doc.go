// Package partition is one replica of a topic partition on this node. It has the state machine that the Raft
// group drives, the handle (Replica) that other actors use, and the actor that keeps the waiting fetches.
//
//	actor     partition-<topic>-<index>
//	parent    partitions
//	children  none
//	owns      the waiters of this replica, its published leadership, the deletion of its directory
//	on panic  stopped; the manager builds a new one, which asks the group for its leadership again
//	loses     waiters: waiting fetches reach their own deadline and answer with the records there are
//	mailbox   one by one
//	blocks    on disk, only while it deletes its directory or truncates the log of a former group
//	receives  Wait, Unwait, advanced, SetMembers, Delete, group.LeaderChanged, group.MembersChanged,
//	          raftactor.Started, raftactor.Described, raftactor.Offline, raftactor.Online, raftactor.Stopped,
//	          retry, truncate
//	sends     Woken to waiters, Led and Deleted to the manager, raftactor.Start and Stop to the host,
//	          group.Want and group.TellMembers to the group, CopyLed to the actor mirrors
//
// # Requests to the group
//
// Requests go to Replica.Core in a group.Propose; the answers come back as the result of group.Proposed.
//
//	request             result                when
//	Append              Appended              the batch is committed, or was there already
//	AppendCopied        Appended              a batch of another log is committed at its own offset
//	EndTransaction      EndedTransaction      the marker of a transaction is committed
//	DeleteRecords       DeletedRecords        the log start has moved, or was there already
//	ExpireProducers     ExpiredProducers      idle producers are expired, or there were none
//	DescribeProducers   DescribedProducers    at once, out of the leader's table
//	InitShares          SharesInited          a share-partition is initialized or reset
//	WriteShares         SharesWritten         the new states of its records are committed
//	ReadShares          SharesRead            its state, once all that was written before is applied
//	DeleteShares        SharesDeleted         its state is deleted, or did not exist
//	ChangeRemote        ChangedRemote         the change of the remote segments is committed
//	Follow              Followed              all that was proposed before is applied
//	NoteSource          CopyChanged           what a fetcher has learnt of the source is committed
//	ApproachCopy        any of these          one more entry towards the topic's copy state is committed
//
// # The state machine
//
// Entries of the group are either a record batch, exactly as it will be in the segment, or a command. The
// first byte tells them apart: a batch starts with the most significant byte of its base offset, which is
// never 0xff.
//
//	batch    | 61-byte header, stamped with offset and leader epoch | records |
//	command  | 0xff | version 1 | kind | protocol fields ... |
//	           kind 1: new log start offset, int64 big endian
//	           kind 2: expire producers idle since before a time, int64; offset of the next record, int64
//	           kind 3: about share groups, as shares.Command.Encode has it
//	           kind 4: about remote segments, as partitionlog.RemoteChange.Encode has it
//	           kind 5: the whole CopyState, as JSON; since metadata format 11
//
// The leader's Preparer checks sequence numbers and transactions, and assigns offsets at the tail of the
// log (applied plus proposed entries). The Machine appends committed batches, so the end of the log is the
// high watermark. Both use the same producer rules, so every replica ends in the same state. If the
// Preparer rejects a batch because of its own state, the error is sent only after a quorum has confirmed
// that it still leads. An unknown producer that does not start at sequence 0 has to retry once
// (unknown_producers.go).
//
// The state of share groups (package shares) and the CopyState are tables beside the log (tables.go). If a
// partition has never had a share group or a mirror, its checkpoints and snapshots omit them. One phase
// guards a partition that an import, a restore or a mirror fills (copy_guard.go). Where its history has
// forked from that of another cluster, a new Raft group gives up its end (truncation.go).
//
// A replica that is too far behind for the Raft log gets the missing offsets by snapshot transfer from the
// segments of another replica (snapshot_transfer.go), in chunks that partitionlog defines.
//
// # Leader and ISR
//
// A Leadership is one node's view of a partition's leader, leader epoch and ISR. A Replica has the view
// that its own Raft group has reported, and Leaders has this node's newest view of every partition of the
// cluster. The leader shrinks and expands the ISR according to its followers' acknowledgements; the ISR is
// never derived from the assignment. See isr.go.
//
// # What it does not do
//
// The package does not parse requests, and has neither connections nor timers. It is imported by
// actors/partition/replicamanager, the request packages and actors/frontend/conn.
//
// This package is not part of the supported API.
package partition
