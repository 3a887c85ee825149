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
//	blocks    on disk, only while it deletes its directory
//	receives  Wait, Unwait, advanced, SetMembers, Delete, group.LeaderChanged, group.MembersChanged,
//	          raftactor.Started, raftactor.Described, raftactor.Offline, raftactor.Stopped
//	sends     Woken to waiters, Led and Deleted to the manager, raftactor.Start and Stop to the host,
//	          group.Want and group.TellMembers to the group
//
// # Requests to the group
//
// Requests go to Replica.Core in a group.Propose; the answers come back as the result of group.Proposed.
//
//	request             result                when
//	Append              Appended              the batch is committed, or was there already
//	AppendRestored      Appended              a batch of a backup is committed at its own offset
//	EndTransaction      EndedTransaction      the marker of a transaction is committed
//	DeleteRecords       DeletedRecords        the log start has moved, or was there already
//	ExpireProducers     ExpiredProducers      producers are forgotten, or there were none to forget
//	DescribeProducers   DescribedProducers    at once, out of the leader's table
//	InitShares          SharesInited          a share group has begun in the partition, or anew
//	WriteShares         SharesWritten         the new states of its records are committed
//	ReadShares          SharesRead            its state, once all that was written before is applied
//	DeleteShares        SharesDeleted         it is forgotten, or was not there
//	ChangeRemote        ChangedRemote         all replicas will know what is in the bucket, or left the disk
//	SkipTo              Appended              a partition that is being restored has come closer to its end
//
// # The machine
//
// Entries of the group are either a record batch, exactly as it will be in the segment, or a command. The
// first byte tells them apart: a batch starts with the most significant byte of its base offset, which is
// never 0xff.
//
//	batch    | 61-byte header, stamped with offset and leader epoch | records |
//	command  | 0xff | version 1 | kind | protocol fields ... |
//	           kind 1: new log start offset, int64 big endian
//	           kind 2: expire producers silent since before a time, int64; offset of the next record, int64
//	           kind 3: about share groups, as shares.Command.Encode has it
//	           kind 4: about remote segments, as partitionlog.RemoteChange.Encode has it
//
// The leader's Preparer checks sequences and transactions and assigns offsets at the tail of the log (applied
// plus proposed). The Machine appends what is committed. Both use the same producer rules, so every replica
// ends in the same state. When the Preparer refuses a batch because of what it knows, the refusal is sent
// only once a majority has confirmed that it still leads. A producer that it does not know is asked to retry
// (strangers.go).
//
// The state of share groups (package shares) is a table beside the log. Its commands are numbered, so that
// one which comes again changes nothing. Where there has never been a share group, checkpoints and copies
// have no trace of them.
//
// A replica that is too far behind for the entries of the group copies the missing offsets from the segments
// of another replica (copy_restore.go), in the pieces that partitionlog defines.
//
// # Who leads
//
// A Leadership is what some node knows at some moment. The Replica has what its own group reported, and
// Leaders has the newest that this node knows about every partition of the cluster. Only the leader knows
// which replicas are in sync, since it measures what its followers have acknowledged; that is never taken
// from the configuration.
//
// # What it does not do
//
// It does not parse requests and knows neither connections nor timers. Imported by actors/replicamanager, the
// request packages and actors/conn.
package partition
